package io.scrimplb.proxy.workaround;

import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.routing.ProxyContext;

/**
 * Decides when to send the first GOAWAY on an HTTP/2 or HTTP/3 connection that has to close. Runs on the connection's
 * event loop.
 *
 * <p>If a GOAWAY arrives just as Chromium starts a request, that request fails and is not retried. A browser is least
 * likely to start a request while it waits for its only outstanding response. Browsers therefore get the GOAWAY just
 * before such a response, or after a timeout if there is none.
 *
 * <p>Other HTTP/2 clients get the GOAWAY immediately. The browser timing would harm some of them: the Java 17 client
 * fails every request whose response follows a GOAWAY.
 *
 * <p>Remove the browser timing when all supported versions of Chromium retry such a request on a new connection.
 */
public final class GoAwayTiming {
    private boolean identified;
    private boolean browser = true;
    private boolean waiting;
    private long sinceNanos;

    /**
     * Determines from the first request whether the client is a browser. Until this is called, the client is assumed to
     * be a browser.
     */
    public void identify(RequestHead head) {
        if (!identified) {
            identified = true;
            browser = head.values("user-agent").stream().anyMatch(agent -> agent.startsWith("Mozilla/"));
        }
    }

    /**
     * Returns whether to send the GOAWAY just before the response that is about to be written. This is the case for a
     * browser's only outstanding response, because the browser is then least likely to be starting another request.
     *
     * @param streams the number of open streams on the connection
     */
    public boolean precedesResponse(int streams) {
        return browser && streams == 1;
    }

    /**
     * Returns whether the GOAWAY can be put off no longer. For a browser, it is delayed for a limited time, in the hope
     * of sending it just before a response. The first call starts that time.
     *
     * <p>An unused connection always gets time for its first request, which some clients would not send after a GOAWAY.
     *
     * @param used whether the connection has carried a request
     * @param idleNanos how long the connection has had no open stream, or 0 if a stream is open
     * @param nowNanos the current {@link System#nanoTime()}
     */
    public boolean isOverdue(ProxyContext context, boolean used, long idleNanos, long nowNanos) {
        if (!used) {
            return idleNanos > context.firstRequestNanos();
        }
        if (!waiting) {
            waiting = true;
            sinceNanos = nowNanos;
        }
        return !browser || Math.max(idleNanos, nowNanos - sinceNanos) >= context.lastRequestNanos();
    }
}
