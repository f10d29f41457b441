package io.scrimplb.proxy;

import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.SpecProblem;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * An embeddable reverse proxy for HTTP and TCP. Its listeners, routes and upstreams can be changed at any time with
 * {@link #apply}. It is thread-safe, but blocking methods must not be called on its event loops, where filters and
 * responders run.
 */
public interface ProxyServer extends AutoCloseable {
    /** Starts the event loops of a proxy that has no listeners yet. The caller has to {@link #close} it. */
    static ProxyServer create(ProxyOptions options) {
        return ProxyEngine.create(options);
    }

    /**
     * Replaces the configuration atomically. Requests and sessions in progress keep the old configuration. This method
     * blocks while sockets are being bound, and concurrent calls are serialised.
     *
     * @return the invalid parts of the spec and the listeners that could not be opened; everything else has taken
     *     effect
     * @throws IllegalStateException if {@link #drain} or {@link #close} has been called
     */
    List<SpecProblem> apply(ProxySpec wanted);

    /**
     * Returns an immutable map from listener name to bound address, which contains the actual port if the spec
     * requested port 0. A listener's HTTP/3 port appears under its name with the suffix {@code /http3}. Does not block.
     */
    Map<String, InetSocketAddress> boundListeners();

    /** Returns the number of requests and TCP sessions in progress. Does not block. */
    int activeExchanges();

    /**
     * Permanently stops accepting connections, closes idle connections, and blocks until all requests and sessions in
     * progress have finished.
     *
     * @param limit the maximum time to block; must not be negative
     * @param closeIdleNow true to close idle connections immediately, at the risk of losing a request that a client has just
     *     sent; false to give them the grace period {@link ProxyOptions#drainGracePeriod}
     * @return false on timeout or interruption. The remaining work then continues until {@link #close} is called
     */
    boolean drain(Duration limit, boolean closeIdleNow);

    /** Closes all connections immediately and blocks until the event loops have stopped. May be called repeatedly. */
    @Override
    void close();
}
