package io.scrimplb.app.monitoring.accesslog;

import io.scrimplb.proxy.telemetry.AccessRecord;
import io.scrimplb.proxy.telemetry.RequestSeverity;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A finished request or raw TCP connection. The query string is omitted because it may contain secrets.
 *
 * @param time the start time
 * @param application null if no route matched
 * @param http whether it is a valid HTTP request
 * @param method the HTTP method, or otherwise the protocol, such as {@code tcp}
 * @param url the scheme, host, port and path of an HTTP request, or otherwise the host (if any) and port
 * @param status 0 if the client got no response
 * @param durationNanos the time from the first byte to the response head, or to the end if there was no response
 * @param endpoint the address of the last endpoint tried, as shown in the status; null if there was none
 * @param error the label of the error that the load balancer detected; null if the response came from the application
 * @param client null unless {@code log-requests} selected the request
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
     * The position of a request among the samples.
     *
     * @param serial increases with each request that this process samples
     * @param endNanos the end time, from {@link System#nanoTime}
     * @param omitted the number of requests of the same kind that were skipped since the previous sample
     */
    public record Place(long serial, long endNanos, long omitted) {}

    /** Maximum length of each client-controlled string. */
    private static final int MAX_CHARS = 256;

    static SampledRequest of(AccessRecord from, RequestSeverity severity, boolean chosen, Place place) {
        String path = from.path();
        return new SampledRequest(
                Instant.ofEpochMilli(from.startMillis()),
                from.application(),
                path != null,
                path == null ? from.protocol() : cut(String.valueOf(from.method())),
                path == null ? cut(Objects.toString(from.host(), "")) + ":" + from.port() : url(from, path),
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
        String port = from.port() == (encrypted ? 443 : 80) ? "" : ":" + from.port();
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
