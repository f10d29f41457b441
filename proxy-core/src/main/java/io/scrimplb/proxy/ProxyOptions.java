package io.scrimplb.proxy;

import io.scrimplb.proxy.balance.EndpointTokens;
import io.scrimplb.proxy.filter.RequestFilter;
import io.scrimplb.proxy.telemetry.AccessLog;
import io.scrimplb.proxy.tls.TlsLibrary;
import io.scrimplb.proxy.transport.SocketApi;
import java.time.Duration;
import java.util.List;

/**
 * Settings that cannot change while a proxy runs. Immutable; begin with {@link #defaults}.
 *
 * @param transport socket API
 * @param eventLoops number of threads, at least 1
 * @param accessLog receives completed requests and sessions
 * @param tlsEngine TLS implementation
 * @param tokens names of endpoints in the cookies of the policy {@code sticky}; the same for all proxies before an application
 * @param filters of the program that embeds the proxy; applied to all requests before any others
 * @param drainPatience how long a client connection that has to close waits for a request that may be on its way; 0 or more
 */
public record ProxyOptions(
        Transport transport,
        int eventLoops,
        AccessLog accessLog,
        TlsEngine tlsEngine,
        EndpointTokens tokens,
        List<RequestFilter> filters,
        Duration drainPatience) {
    private static final Duration DRAIN_PATIENCE = Duration.ofSeconds(2);

    /** @throws IllegalArgumentException if a value is out of range */
    public ProxyOptions {
        if (eventLoops < 1 || drainPatience.isNegative()) {
            throw new IllegalArgumentException(
                    "a proxy needs at least one event loop, and a non-negative drain timeout");
        }
        filters = List.copyOf(filters);
    }

    /** The socket API. */
    public enum Transport {
        /** epoll if available, else NIO. */
        AUTO,
        /** If it is not available, logs a warning and uses NIO. */
        EPOLL,
        NIO
    }

    /** The TLS implementation. It is loaded with the first certificate or https upstream. */
    public enum TlsEngine {
        /** BoringSSL on Linux on x86-64 and aarch64, else the JDK's. */
        AUTO,
        /** BoringSSL. If it is not available, logs a warning and uses the JDK's. */
        OPENSSL,
        JDK
    }

    /** The best available transport, one event loop per processor, no access log. */
    public static ProxyOptions defaults() {
        return new ProxyOptions(
                Transport.AUTO,
                Math.max(1, Runtime.getRuntime().availableProcessors()),
                AccessLog.OFF,
                TlsEngine.AUTO,
                EndpointTokens.OPEN,
                List.of(),
                DRAIN_PATIENCE);
    }

    /** The socket APIs to try, in this order. By default, nobody is warned if epoll is missing. */
    List<SocketApi> socketApis() {
        return switch (transport) {
            case AUTO ->
                SocketApi.EPOLL.missing() == null ? List.of(SocketApi.EPOLL, SocketApi.NIO) : List.of(SocketApi.NIO);
            case EPOLL -> List.of(SocketApi.EPOLL, SocketApi.NIO);
            case NIO -> List.of(SocketApi.NIO);
        };
    }

    /** The TLS libraries to try, in this order. By default, nobody is warned if there is no OpenSSL for this kind of machine. */
    List<TlsLibrary> tlsLibraries() {
        return switch (tlsEngine) {
            case AUTO ->
                TlsLibrary.isBuiltForHere() ? List.of(TlsLibrary.OPENSSL, TlsLibrary.JDK) : List.of(TlsLibrary.JDK);
            case OPENSSL -> List.of(TlsLibrary.OPENSSL, TlsLibrary.JDK);
            case JDK -> List.of(TlsLibrary.JDK);
        };
    }

    public ProxyOptions withTransport(Transport other) {
        return new ProxyOptions(other, eventLoops, accessLog, tlsEngine, tokens, filters, drainPatience);
    }

    public ProxyOptions withEventLoops(int other) {
        return new ProxyOptions(transport, other, accessLog, tlsEngine, tokens, filters, drainPatience);
    }

    public ProxyOptions withAccessLog(AccessLog other) {
        return new ProxyOptions(transport, eventLoops, other, tlsEngine, tokens, filters, drainPatience);
    }

    public ProxyOptions withTlsEngine(TlsEngine other) {
        return new ProxyOptions(transport, eventLoops, accessLog, other, tokens, filters, drainPatience);
    }

    public ProxyOptions withTokens(EndpointTokens other) {
        return new ProxyOptions(transport, eventLoops, accessLog, tlsEngine, other, filters, drainPatience);
    }

    public ProxyOptions withFilters(RequestFilter... others) {
        return new ProxyOptions(transport, eventLoops, accessLog, tlsEngine, tokens, List.of(others), drainPatience);
    }

    public ProxyOptions withDrainPatience(Duration other) {
        return new ProxyOptions(transport, eventLoops, accessLog, tlsEngine, tokens, filters, other);
    }
}
