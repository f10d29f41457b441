package io.scrimplb.proxy.health;

import io.scrimplb.proxy.telemetry.ErrorCause;
import org.jspecify.annotations.Nullable;

/** How one attempt at an endpoint ended. */
public enum Outcome {
    /** The endpoint sent a response, whatever its status. For a raw connection: the connection was closed normally. */
    ANSWERED,
    /** The connection was refused, or the network reported the endpoint as unreachable. */
    REFUSED,
    /** Connecting took too long. */
    CONNECT_TIMEOUT,
    /** The TLS handshake failed. */
    HANDSHAKE_FAILED,
    /** The connection ended before the response did. */
    RESET,
    /** The response timed out. */
    TIMEOUT,
    /** The response was not valid. */
    BAD_RESPONSE,
    /**
     * The attempt was inconclusive, because the client disconnected, another attempt won the race, or a local error
     * occurred.
     */
    ABANDONED;

    /** Maps a request's error cause to an outcome. A null cause means a complete response. */
    public static Outcome of(@Nullable ErrorCause cause) {
        if (cause == null) {
            return ANSWERED;
        }
        return switch (cause) {
            case UPSTREAM_RESET, RESPONSE_CUT -> RESET;
            case UPSTREAM_TIMEOUT -> TIMEOUT;
            case BAD_RESPONSE -> BAD_RESPONSE;
            default -> ABANDONED;
        };
    }
}
