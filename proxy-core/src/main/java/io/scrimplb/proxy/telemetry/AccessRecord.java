package io.scrimplb.proxy.telemetry;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * One entry of the access log: a finished request or connection.
 *
 * @param startMillis when the first byte arrived, in milliseconds since the epoch
 * @param application name of the application; null if no route matched
 * @param listener name of the listener
 * @param port configured port of the listener; 0 if the operating system chose it
 * @param host host that the client asked for, without the port; null if it named none
 * @param method null if the head was incomplete
 * @param path path and query as the client sent them, with bytes above 127 percent-encoded; null if the head was
 *     incomplete
 * @param protocol such as {@code HTTP/1.1}; {@code tcp} for raw TCP, {@code udp} for a UDP flow, {@code tls} for TLS that was passed through
 * @param status status code that the client got; 0 for none
 * @param bytesIn bytes of the request, head included
 * @param bytesOut bytes of the response, head included
 * @param clientAddress address of the client; behind trusted proxies, the one from {@code X-Forwarded-For}
 * @param backend endpoint that was tried last; null for none
 * @param connectNanos time to connect to the endpoint; 0 for an existing connection, -1 for none
 * @param firstByteNanos time from the start to the first byte of the response; -1 for none
 * @param totalNanos time from the start to the end
 * @param retries number of endpoints tried after the first
 * @param error null for success
 * @param requestId null for raw connections
 * @param userAgent value of {@code User-Agent}; null if there was none
 * @param referer value of {@code Referer}; null if there was none
 * @param tls TLS version of the client's connection, such as {@code TLSv1.3}; null for clear text
 * @param user name of the user whom a filter has authenticated, with one character per byte; null for none
 * @param cache what the cache did; null if the request was not meant for a cache, or did not get that far
 */
public record AccessRecord(
        long startMillis,
        @Nullable String application,
        String listener,
        int port,
        @Nullable String host,
        @Nullable String method,
        @Nullable String path,
        String protocol,
        int status,
        long bytesIn,
        long bytesOut,
        InetAddress clientAddress,
        @Nullable InetSocketAddress backend,
        long connectNanos,
        long firstByteNanos,
        long totalNanos,
        int retries,
        @Nullable ErrorCause error,
        @Nullable String requestId,
        @Nullable String userAgent,
        @Nullable String referer,
        @Nullable String tls,
        @Nullable String user,
        @Nullable CacheOutcome cache) {
    /** Describes a TLS handshake that has just asked for a name which nothing serves. */
    public static AccessRecord ofUnknownServerName(String listener, int port, String name, InetAddress client) {
        return new AccessRecord(
                System.currentTimeMillis(),
                null,
                listener,
                port,
                name,
                null,
                null,
                "tls",
                0,
                0,
                0,
                client,
                null,
                -1,
                -1,
                0,
                0,
                ErrorCause.UNKNOWN_HOST,
                null,
                null,
                null,
                null,
                null,
                null);
    }
}
