package io.scrimplb.app.monitoring.accesslog;

import io.scrimplb.proxy.telemetry.AccessRecord;
import io.scrimplb.proxy.telemetry.RequestSeverity;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A request, or a connection of raw TCP, that has ended. Has no query, because it may contain secrets.
 *
 * @param time when it began
 * @param application null if no route matched
 * @param http whether it is a valid HTTP request
 * @param method of a valid HTTP request; else the protocol, such as {@code tcp}
 * @param url scheme, host, port and path of a valid HTTP request; else the host, if there is one, and the port
 * @param status 0 if the client got no response
 * @param durationNanos from its first byte to the head of the response, or to the end without one
 * @param endpoint address of the endpoint that was tried last, as in the status; null for none
 * @param error label of the cause that the load balancer found; null if the application itself answered so
 * @param client null unless {@code log-requests} has chosen the request
 */
public record SampledRequest(
        Instant time,
        @Nullable String application,
        boolean http,
        String method,
        String url,
        int status,
        long durationNanos,
        @Nullable InetSocketAddress endpoint,
        @Nullable String error,
        @Nullable String requestId,
        boolean slow,
        @Nullable InetAddress client,
        Place place) {

    /**
     * Where a request stands among the kept ones.
     *
     * @param serial grows with each one that this process keeps
     * @param endNanos as {@link System#nanoTime}
     * @param omitted requests of its kind that came before it and were too many to be kept
     */
    public record Place(long serial, long endNanos, long omitted) {}

    /** Limit for each text that a client chooses. */
    private static final int MAX_CHARS = 256;

    static SampledRequest of(AccessRecord from, RequestSeverity severity, boolean chosen, Place place) {
        String path = from.path();
        return new SampledRequest(
                Instant.ofEpochMilli(from.startMillis()),
                from.application(),
                path != null,
                path == null ? from.protocol() : cut(String.valueOf(from.method())),
                path == null
                        ? cut(Objects.toString(from.host(), "")) + ":"
                                + from.listener().replace("/udp", "")
                        : url(from, path),
                from.status(),
                from.firstByteNanos() < 0 ? from.totalNanos() : from.firstByteNanos(),
                from.backend(),
                from.error() == null ? null : from.error().label(),
                from.requestId(),
                severity == RequestSeverity.SLOW,
                chosen ? from.clientAddress() : null,
                place);
    }

    public @Nullable String endpointText() {
        return JsonLineFormat.address(endpoint);
    }

    private static String url(AccessRecord from, String path) {
        boolean encrypted = from.tls() != null;
        String port = from.listener().equals(encrypted ? "443" : "80") ? "" : ":" + from.listener();
        int query = path.indexOf('?');
        return (encrypted ? "https://" : "http://")
                + cut(Objects.toString(from.host(), "-"))
                + port
                + cut(query < 0 ? path : path.substring(0, query));
    }

    private static String cut(String text) {
        return text.substring(0, Math.min(MAX_CHARS, text.length()));
    }
}
