package io.scrimplb.proxy;

/**
 * Lets a group of proxies determine whether an application version has stopped or is merely unreachable from one proxy.
 * All methods are thread-safe and non-blocking.
 */
public interface VersionProbes {
    /**
     * Registers a listener for the ejection of failing endpoints. Endpoints without an application version are not
     * reported.
     *
     * @param listener called on an event loop; must not block
     */
    void onEjection(Runnable listener);

    /**
     * Tests whether the active versions of an application still respond, by sending a request to each of their
     * endpoints. Endpoints already known to be down are skipped. An endpoint that refuses the connection is taken out
     * of use.
     *
     * @param answered called on an event loop for each response, regardless of its status; must not block
     */
    void probe(String application, Runnable answered);
}
