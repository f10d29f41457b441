package io.scrimplb.proxy;

/**
 * Lets a group of proxies determine whether an application version has stopped or is merely unreachable from one proxy.
 * All methods are thread-safe and non-blocking.
 */
public interface VersionProbes {
    /** @param listener called on an event loop when a versioned endpoint is ejected; must not block */
    void onEjection(Runnable listener);

    /**
     * Sends a request to every endpoint of the serving versions that is not known to be down. Endpoints that refuse the
     * connection are ejected.
     *
     * @param answered called on an event loop for each response, regardless of its status; must not block
     */
    void probe(String application, Runnable answered);
}
