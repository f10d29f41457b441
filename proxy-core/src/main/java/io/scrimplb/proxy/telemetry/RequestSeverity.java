package io.scrimplb.proxy.telemetry;

import org.jspecify.annotations.Nullable;

/** Classifies a request or connection as normal, slow, failed or unrouted. */
public enum RequestSeverity {
    NONE,
    /** The request took much longer than usual for its application. */
    SLOW,
    /** The client got no response, an incomplete one, or one with a status of 500 or more. */
    FAILED,
    /**
     * The request named an unknown host or path, or was too malformed to be routed. Most such requests come from
     * scanners, and do not indicate a problem.
     */
    UNROUTED;

    private static final int SERVER_ERROR = 500;

    /**
     * Classifies a finished request. It counts as failed if the status is 500 or higher, or if there was an error that
     * the client did not cause.
     *
     * @param status the response status, or 0 if there was no response
     * @param error the error, or null on success
     * @param slow whether the request took much longer than usual
     */
    public static RequestSeverity of(int status, @Nullable ErrorCause error, boolean slow) {
        // A TCP connection has no status, and ends with NO_APPLICATIONS if its server name or port is unknown.
        if (error == ErrorCause.UNKNOWN_HOST || (status == 0 && error == ErrorCause.NO_APPLICATIONS)) {
            return UNROUTED;
        }
        if (status >= SERVER_ERROR || (error != null && !error.isByClient())) {
            return FAILED;
        }
        return slow ? SLOW : NONE;
    }

    /** Classifies a finished request for which no application was chosen. See {@link #of} for the parameters. */
    public static RequestSeverity withoutApplication(int status, @Nullable ErrorCause error) {
        boolean malformed = error == ErrorCause.BAD_REQUEST
                || error == ErrorCause.VERSION_NOT_SUPPORTED
                || error == ErrorCause.HEADER_TIMEOUT;
        return malformed ? UNROUTED : of(status, error, false);
    }
}
