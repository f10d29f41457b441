package io.scrimplb.proxy.workaround;

import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.routing.ProxyContext;

/**
 * Chooses when a connection of HTTP/2 or HTTP/3 that has to close gets its first GOAWAY. Runs on the connection's event loop.
 *
 * <p>Chromium fails a request, and does not repeat it, if a GOAWAY arrives after it has chosen the connection and before it has opened
 * the stream. A browser in use is least likely to be there while it waits for its only response, so the GOAWAY goes ahead of such a
 * response. It is sent alone if the client is quiet, or if no such response comes in time.
 *
 * <p>Other clients of HTTP/2 get it at once. Some, such as that of Java 17, fail every request that a GOAWAY overtakes.
 *
 * <p>Remove the special timing for browsers when all supported versions of Chromium retry such a request on a new connection.
 */
public final class GoAwayTiming {
    private boolean identified;
    private boolean browser = true;
    private boolean waiting;
    private long sinceNanos;

    /** Tells by the first request whether the client is a browser. Without this call it counts as one. */
    public void identify(RequestHead head) {
        if (!identified) {
            identified = true;
            browser = head.values("user-agent").stream().anyMatch(agent -> agent.startsWith("Mozilla/"));
        }
    }

    /** Whether to send it before the head of a response, given the number of open streams. */
    public boolean precedesResponse(int streams) {
        return browser && streams == 1;
    }

    /**
     * Whether to send it alone. The wait for a response begins with the first call. Some clients send no request after a GOAWAY, so
     * a new connection is always given time for its first one.
     *
     * @param used whether the connection has had a request
     * @param idleNanos how long no stream has been open; 0 if one is
     * @param nowNanos as {@link System#nanoTime()}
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
