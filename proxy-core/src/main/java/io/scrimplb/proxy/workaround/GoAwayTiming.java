package io.scrimplb.proxy.workaround;

import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.routing.ProxyContext;

/**
 * Decides when to send the first GOAWAY while closing an HTTP/2 or HTTP/3 connection. Runs on the connection's event
 * loop.
 *
 * <p>If a GOAWAY arrives just as a request starts, Chromium fails the request and does not retry. For browsers, the
 * proxy therefore delays the GOAWAY until exactly one response is pending, or until a timeout expires.
 *
 * <p>Other HTTP/2 clients get the GOAWAY immediately, because the delayed timing makes requests fail in the Java 17
 * client.
 *
 * <p>Remove this workaround when all supported versions of Chromium retry on a new connection.
 */
public final class GoAwayTiming {
    private enum Client {
        UNKNOWN,
        BROWSER,
        OTHER
    }

    private Client client = Client.UNKNOWN;
    private boolean waiting;
    private long sinceNanos;

    /**
     * Determines from the first request whether the client is a browser. Until this is called, the client is assumed to
     * be a browser.
     */
    public void identify(RequestHead head) {
        if (client == Client.UNKNOWN) {
            boolean browser = head.values("user-agent").stream().anyMatch(agent -> agent.startsWith("Mozilla/"));
            client = browser ? Client.BROWSER : Client.OTHER;
        }
    }

    /**
     * Returns whether to send GOAWAY just before the next response.
     *
     * <p>Chromium fails a request that starts just as a GOAWAY arrives. We therefore pick a moment when the browser is
     * waiting for its only response and is unlikely to send more.
     *
     * @param streams the number of open streams on the connection
     */
    public boolean precedesResponse(int streams) {
        return client != Client.OTHER && streams == 1;
    }

    /**
     * Returns whether to stop waiting for a safe moment and send the GOAWAY now.
     *
     * <p>Some clients fail a request that starts just as a GOAWAY arrives. A new connection therefore gets some time to
     * send its first request. For browsers, we try to send the GOAWAY just before a response.
     *
     * @param used whether the connection has carried a request
     * @param idleNanos how long the connection has been idle, or 0 if a stream is open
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
        return client == Client.OTHER || Math.max(idleNanos, nowNanos - sinceNanos) >= context.lastRequestNanos();
    }
}
