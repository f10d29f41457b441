package io.scrimplb.proxy;

import io.scrimplb.proxy.balance.EndpointTokens;
import io.scrimplb.proxy.filter.RequestFilter;
import io.scrimplb.proxy.telemetry.AccessLog;
import io.scrimplb.proxy.tls.TlsLibrary;
import io.scrimplb.proxy.transport.socket.SocketApi;
import java.time.Duration;
import java.util.List;

/**
 * Immutable settings that are fixed for the lifetime of a proxy. Start from {@link #defaults}.
 *
 * @param transport the socket API
 * @param eventLoops the number of threads, at least 1
 * @param accessLog receives completed requests and sessions
 * @param tlsEngine the TLS implementation
 * @param tokens identifies endpoints in the cookies of the {@code sticky} policy; must be the same for all proxies in
 *     front of an application
 * @param filters the embedding program's filters, applied to every request before all other filters
 * @param drainGracePeriod how long a draining client connection waits for a request that may already be in transit; must
 *     not be negative
 */
public record ProxyOptions(
        Transport transport,
        int eventLoops,
        AccessLog accessLog,
        TlsEngine tlsEngine,
        EndpointTokens tokens,
        List<RequestFilter> filters,
        Duration drainGracePeriod) {
    private static final Duration DRAIN_GRACE_PERIOD = Duration.ofSeconds(2);

    /** @throws IllegalArgumentException if a value is out of range */
    public ProxyOptions {
        if (eventLoops < 1 || drainGracePeriod.isNegative()) {
            throw new IllegalArgumentException(
                    "a proxy needs at least one event loop, and a non-negative drain timeout");
        }
        filters = List.copyOf(filters);
    }

    /** The socket API. */
    public enum Transport {
        /** Uses epoll if available, otherwise NIO. */
        AUTO,
        /** Uses epoll. If epoll is unavailable, logs a warning and falls back to NIO. */
        EPOLL,
        NIO
    }

    /** The TLS implementation, which is loaded when the first certificate or HTTPS upstream is configured. */
    public enum TlsEngine {
        /** Uses BoringSSL on Linux (x86-64 and aarch64), and the JDK implementation elsewhere. */
        AUTO,
        /** Uses BoringSSL. If it is unavailable, logs a warning and falls back to the JDK implementation. */
        OPENSSL,
        JDK
    }

    /** Returns the default options: the best available transport, one event loop per processor, and no access log. */
    public static ProxyOptions defaults() {
        return new ProxyOptions(
                Transport.AUTO,
                Math.max(1, Runtime.getRuntime().availableProcessors()),
                AccessLog.OFF,
                TlsEngine.AUTO,
                EndpointTokens.OPEN,
                List.of(),
                DRAIN_GRACE_PERIOD);
    }

    /**
     * Returns the socket APIs to try, in order. In {@code AUTO} mode, epoll is omitted when unavailable, to avoid a
     * needless warning.
     */
    List<SocketApi> socketApis() {
        return switch (transport) {
            case AUTO ->
                SocketApi.EPOLL.missing() == null ? List.of(SocketApi.EPOLL, SocketApi.NIO) : List.of(SocketApi.NIO);
            case EPOLL -> List.of(SocketApi.EPOLL, SocketApi.NIO);
            case NIO -> List.of(SocketApi.NIO);
        };
    }

    /**
     * Returns the TLS libraries to try, in order. In {@code AUTO} mode, OpenSSL is omitted on unsupported platforms, to
     * avoid a needless warning.
     */
    List<TlsLibrary> tlsLibraries() {
        return switch (tlsEngine) {
            case AUTO ->
                TlsLibrary.isBuiltForHere() ? List.of(TlsLibrary.OPENSSL, TlsLibrary.JDK) : List.of(TlsLibrary.JDK);
            case OPENSSL -> List.of(TlsLibrary.OPENSSL, TlsLibrary.JDK);
            case JDK -> List.of(TlsLibrary.JDK);
        };
    }

    public ProxyOptions withTransport(Transport other) {
        return new ProxyOptions(other, eventLoops, accessLog, tlsEngine, tokens, filters, drainGracePeriod);
    }

    public ProxyOptions withEventLoops(int other) {
        return new ProxyOptions(transport, other, accessLog, tlsEngine, tokens, filters, drainGracePeriod);
    }

    public ProxyOptions withAccessLog(AccessLog other) {
        return new ProxyOptions(transport, eventLoops, other, tlsEngine, tokens, filters, drainGracePeriod);
    }

    public ProxyOptions withTlsEngine(TlsEngine other) {
        return new ProxyOptions(transport, eventLoops, accessLog, other, tokens, filters, drainGracePeriod);
    }

    public ProxyOptions withTokens(EndpointTokens other) {
        return new ProxyOptions(transport, eventLoops, accessLog, tlsEngine, other, filters, drainGracePeriod);
    }

    public ProxyOptions withFilters(RequestFilter... others) {
        return new ProxyOptions(transport, eventLoops, accessLog, tlsEngine, tokens, List.of(others), drainGracePeriod);
    }

    public ProxyOptions withDrainGracePeriod(Duration other) {
        return new ProxyOptions(transport, eventLoops, accessLog, tlsEngine, tokens, filters, other);
    }
}
