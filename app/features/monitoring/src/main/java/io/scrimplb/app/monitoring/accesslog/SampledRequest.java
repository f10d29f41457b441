package io.scrimplb.app.monitoring.accesslog;

import io.scrimplb.proxy.telemetry.AccessRecord;
import io.scrimplb.proxy.telemetry.RequestSeverity;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A finished request or raw TCP connection.
 *
 * @param time the start time
 * @param application the application name, or null if no route matched
 * @param http whether this was a valid HTTP request
 * @param method the HTTP method or, if {@code http} is false, a protocol name such as {@code tcp}
 * @param url the request URL without the query string, which may contain secrets. If {@code http} is false, the port
 *     and any host name
 * @param status the response status, or 0 if there was no response
 * @param durationNanos the time until the response headers, or the total duration if there was no response
 * @param endpoint the address of the last endpoint tried, or null
 * @param error the error that the load balancer detected, or null
 * @param client the client's address; recorded only for requests that the {@code log-requests} setting selects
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
     * Sequencing information for a sampled request.
     *
     * @param serial the sample's sequence number within this process
     * @param endNanos when the request ended, from {@link System#nanoTime}
     * @param omitted how many similar requests were skipped since the previous sample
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
