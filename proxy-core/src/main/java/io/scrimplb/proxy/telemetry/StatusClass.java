package io.scrimplb.proxy.telemetry;

/** Class of a status code; the metric label {@code code_class}. */
public enum StatusClass {
    INFORMATIONAL("1xx"),
    SUCCESS("2xx"),
    REDIRECTION("3xx"),
    CLIENT_ERROR("4xx"),
    SERVER_ERROR("5xx"),

    /** The connection ended before there was a status. */
    NONE("none");

    private static final StatusClass[] BY_HUNDREDS = {
        NONE, INFORMATIONAL, SUCCESS, REDIRECTION, CLIENT_ERROR, SERVER_ERROR
    };

    private final String label;

    StatusClass(String label) {
        this.label = label;
    }

    public String label() {
        return label;
    }

    /**
     * Returns the class of a status code. Codes below 100 map to {@link #NONE}, and codes above 599 count as server
     * errors (RFC 9110, 15).
     */
    public static StatusClass of(int status) {
        return status < 100 ? NONE : status > 599 ? SERVER_ERROR : BY_HUNDREDS[status / 100];
    }
}
