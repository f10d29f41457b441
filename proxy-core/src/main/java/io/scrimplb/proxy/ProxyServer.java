package io.scrimplb.proxy;

import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.SpecProblem;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * A reverse proxy for HTTP and TCP that runs inside another program. {@link #apply} sets its listeners, routes and upstreams, also while
 * it runs. Thread-safe, but methods that block must not be called on its event loops, where filters and responders run.
 */
public interface ProxyServer extends AutoCloseable {
    /** Starts the event loops of a proxy that has no listeners yet. The caller has to {@link #close} it. */
    static ProxyServer create(ProxyOptions options) {
        return ProxyEngine.create(options);
    }

    /**
     * Replaces the configuration in one swap. Requests and sessions in progress keep the old one. Blocks while sockets are bound. Calls
     * are serialised.
     *
     * @return the parts that were left out, and listeners that could not be opened. Everything else is in force
     * @throws IllegalStateException after {@link #drain} or {@link #close}
     */
    List<SpecProblem> apply(ProxySpec wanted);

    /** The address of every open listener by name, with the real port where the spec has port 0. The UDP port of a TLS listener with
     * HTTP/3 has its name and {@code /http3}. Immutable. Does not block. */
    Map<String, InetSocketAddress> boundListeners();

    /** Number of requests and TCP sessions in progress. Does not block. */
    int activeExchanges();

    /**
     * Stops accepting connections for good, closes idle ones, and blocks until the requests and sessions in progress have ended.
     *
     * @param limit longest time to block; zero or more
     * @param hurry whether to close idle connections at once, although a request may be on its way; else after {@link
     *     ProxyOptions#drainPatience}
     * @return false if the limit was reached or the thread was interrupted; {@link #close} ends the rest
     */
    boolean drain(Duration limit, boolean hurry);

    /** Closes all connections at once, and blocks while the event loops end. May be called repeatedly. */
    @Override
    void close();
}
