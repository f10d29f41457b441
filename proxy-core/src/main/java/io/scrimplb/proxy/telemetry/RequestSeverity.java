package io.scrimplb.proxy.telemetry;

import org.jspecify.annotations.Nullable;

/** Classifies a request or connection as normal, slow or failed. */
public enum RequestSeverity {
    NONE,
    /** The request took much longer than usual for its application. */
    SLOW,
    /** The client got no response, an incomplete one, or one with a status of 500 or more. */
    FAILED;

    private static final int SERVER_ERROR = 500;

    /**
     * @param status status code of the response; 0 for none
     * @param error null for success
     * @param slow whether it took long
     */
    public static RequestSeverity of(int status, @Nullable ErrorCause error, boolean slow) {
        if (status >= SERVER_ERROR || (error != null && !error.isByClient())) {
            return FAILED;
        }
        return slow ? SLOW : NONE;
    }
}
