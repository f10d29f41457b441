package io.scrimplb.proxy.telemetry;

/** Why a request or connection failed. Appears as the metric label {@code cause}, in {@code X-Scrimp-Error} and in the access log. */
public enum ErrorCause {
    BAD_REQUEST("bad-request"),
    /** The path can be interpreted in several ways, and the interpretations lead to different applications. */
    AMBIGUOUS_PATH("ambiguous-path"),
    BAD_PROXY_HEADER("bad-proxy-header"),
    HEAD_TOO_LARGE("head-too-large"),
    TARGET_TOO_LONG("target-too-long"),
    BODY_TOO_LARGE("body-too-large"),
    HEADER_TIMEOUT("header-timeout"),
    CLIENT_TIMEOUT("client-timeout"),
    CLIENT_ABORTED("client-aborted"),
    VERSION_NOT_SUPPORTED("version-not-supported"),
    /** The request names a scheme or a host that this connection does not serve (RFC 9110, 15.5.20). */
    MISDIRECTED("misdirected"),
    /**
     * The request has passed through load balancers too many times, because an application keeps forwarding it back to
     * them.
     */
    LOOP_DETECTED("loop-detected"),
    /** The client's address may not use the application. */
    NOT_ALLOWED("not-allowed"),
    /** The client's address is banned from all applications. */
    BANNED("banned"),
    /** The request has no valid password, session or client certificate. */
    UNAUTHORIZED("unauthorized"),
    /** The application's login service is unknown or not responding, so the request is rejected. */
    LOGIN_UNAVAILABLE("login-unavailable"),
    RATE_LIMIT("rate-limit"),
    /** The application is in maintenance mode. */
    MAINTENANCE("maintenance"),
    /** A filter of the application is not valid, so the application is not served. */
    BAD_FILTER("bad-filter"),
    /** The route may have to be protected, and this load balancer does not know how. */
    CLOSED("closed"),
    UNKNOWN_HOST("unknown-host"),
    NO_APPLICATIONS("no-applications"),
    NO_ENDPOINT("no-endpoint"),
    /** All endpoints are at their concurrency limit. The request either found the queue full or waited too long. */
    OVERLOADED("overloaded"),
    LISTENER_GONE("listener-gone"),
    CONNECT_FAILED("connect-failed"),
    CONNECT_TIMEOUT("connect-timeout"),
    /** The TLS handshake with the endpoint failed, or its certificate is invalid. */
    UPSTREAM_TLS("upstream-tls"),
    UPSTREAM_RESET("upstream-reset"),
    UPSTREAM_TIMEOUT("upstream-timeout"),
    /** The client gave up after a long wait for the first byte, while the application kept everybody waiting. */
    NO_ANSWER("no-answer"),
    BAD_RESPONSE("bad-response"),
    /** The file server could not read or store a file. */
    FILE_UNAVAILABLE("file-unavailable"),
    RESPONSE_CUT("response-cut"),
    /** A gRPC call ended with a server error status. */
    GRPC_ERROR("grpc-error"),
    CONNECTION_LIMIT("connection-limit"),
    /** One client has too many connections. */
    CLIENT_CONNECTIONS("client-connections"),
    /** The memory for connections is used up, and this client held most of it. */
    MEMORY_LIMIT("memory-limit"),
    TUNNEL_IDLE("tunnel-idle"),
    INTERNAL("internal");

    private final String label;

    ErrorCause(String label) {
        this.label = label;
    }

    public String label() {
        return label;
    }

    /**
     * Returns whether the error is attributed to the client, such as an aborted request or an exceeded rate limit.
     * These errors do not indicate a problem in the application or the proxy.
     */
    public boolean isByClient() {
        return switch (this) {
            case CLIENT_ABORTED,
                    CLIENT_TIMEOUT,
                    TUNNEL_IDLE,
                    MISDIRECTED,
                    NOT_ALLOWED,
                    BANNED,
                    UNAUTHORIZED,
                    RATE_LIMIT -> true;
            default -> false;
        };
    }
}
