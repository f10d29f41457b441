package io.scrimplb.proxy.h2;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.scrimplb.proxy.http.Ascii;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.telemetry.ErrorCause;

/** Recognises gRPC calls and interprets their status codes, as specified in gRPC's PROTOCOL-HTTP2.md. */
public final class Grpc {
    private static final String MEDIA_TYPE = "application/grpc";
    private static final byte[] CONTENT_TYPE = "content-type".getBytes(US_ASCII);
    private static final byte[] STATUS = "grpc-status".getBytes(US_ASCII);

    private static final int UNKNOWN = 2;
    private static final int DEADLINE_EXCEEDED = 4;
    private static final int PERMISSION_DENIED = 7;
    private static final int RESOURCE_EXHAUSTED = 8;
    private static final int UNIMPLEMENTED = 12;
    private static final int INTERNAL = 13;
    private static final int UNAVAILABLE = 14;
    private static final int DATA_LOSS = 15;
    private static final int UNAUTHENTICATED = 16;

    private Grpc() {}

    /**
     * Returns the trailers to send after losing the connection to the endpoint. Their status, UNAVAILABLE, tells the
     * gRPC client that it may retry.
     */
    public static byte[] lostTrailers() {
        return ("grpc-status: " + UNAVAILABLE + "\r\ngrpc-message: load balancer: " + ErrorCause.RESPONSE_CUT.label()
                        + "\r\n")
                .getBytes(US_ASCII);
    }

    /** Returns whether a request or response belongs to a gRPC call. gRPC-Web is treated as ordinary HTTP. */
    public static boolean isCall(FieldSection head) {
        int field = head.indexOf(CONTENT_TYPE);
        if (field < 0) {
            return false;
        }
        int from = head.valueStart[field];
        int to = head.valueEnd[field];
        return Ascii.startsWith(head.bytes, from, to, MEDIA_TYPE)
                && !Ascii.startsWith(head.bytes, from, to, MEDIA_TYPE + "-");
    }

    /** Returns whether the {@code grpc-status} at the end of a response is the equivalent of an HTTP 5xx error. */
    static boolean isServerError(FieldSection last) {
        int field = last.indexOf(STATUS);
        if (field < 0) {
            return false;
        }
        int code = 0;
        for (int at = last.valueStart[field]; at < last.valueEnd[field]; at++) {
            int digit = last.bytes[at] - '0';
            if (digit < 0 || digit > 9 || code > UNAUTHENTICATED) {
                return false;
            }
            code = 10 * code + digit;
        }
        return switch (code) {
            case UNKNOWN, DEADLINE_EXCEEDED, UNIMPLEMENTED, INTERNAL, UNAVAILABLE, DATA_LOSS -> true;
            default -> false;
        };
    }

    /**
     * Adapts an error reply for a gRPC client by replacing the body with {@code grpc-status} and {@code grpc-message}
     * headers. Although gRPC errors normally have HTTP status 200, the original status is kept, so that logs and
     * intermediate proxies see the failure.
     */
    public static LocalReply reply(LocalReply reply) {
        ErrorCause cause = reply.cause();
        if (cause == null) {
            return reply;
        }
        int code = switch (reply.status()) {
            case 401 -> UNAUTHENTICATED;
            case 403 -> PERMISSION_DENIED;
            case 404 -> UNIMPLEMENTED;
            case 408 -> DEADLINE_EXCEEDED;
            case 413 -> RESOURCE_EXHAUSTED;
            case 421, 429, 502, 503, 504 -> UNAVAILABLE;
            default -> INTERNAL;
        };
        return reply.withBody(MEDIA_TYPE, new byte[0])
                .withHeader("grpc-status", Integer.toString(code))
                .withHeader("grpc-message", "load balancer: " + cause.label());
    }
}
