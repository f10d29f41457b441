package io.scrimplb.proxy.http;

import io.scrimplb.proxy.telemetry.ErrorCause;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A response that the proxy sends itself: an error, or whatever a filter answers.
 *
 * @param cause the error, for {@code X-Scrimp-Error}, the counters and the access log; null if the reply is no error
 * @param message one sentence for the client's user, without bytes of the request, from which the error page is made; markup in it is
 *     escaped. The whole body if there is a content type
 * @param retryAfterSeconds value of {@code Retry-After}, 0 for none
 * @param contentType of a body that is not to be made; null for an error page, or the same as JSON
 * @param extra a further header line such as {@code Location: /login}, in printable ASCII, or several with CRLF between them; null for none
 */
public record LocalReply(
        int status,
        @Nullable ErrorCause cause,
        String message,
        int retryAfterSeconds,
        @Nullable String contentType,
        @Nullable String extra) {
    public static final LocalReply UNKNOWN_HOST =
            new LocalReply(404, ErrorCause.UNKNOWN_HOST, "no application answers for this host and path", 0);
    public static final LocalReply MISDIRECTED = new LocalReply(
            421, ErrorCause.MISDIRECTED, "this connection does not serve the requested host or scheme", 0);
    public static final LocalReply NO_APPLICATIONS =
            new LocalReply(503, ErrorCause.NO_APPLICATIONS, "no backends configured - please try again soon", 5);
    public static final LocalReply NO_ENDPOINT =
            new LocalReply(503, ErrorCause.NO_ENDPOINT, "the application has no backend at the moment", 5);
    public static final LocalReply OVERLOADED = new LocalReply(
            503,
            ErrorCause.OVERLOADED,
            "the application has too many requests at the moment - please try again soon",
            5);
    public static final LocalReply MEMORY_LIMIT =
            new LocalReply(503, ErrorCause.MEMORY_LIMIT, "the load balancer is overloaded - please try again soon", 5);
    public static final LocalReply LISTENER_GONE =
            new LocalReply(503, ErrorCause.LISTENER_GONE, "this port is being closed - please connect again", 1);
    public static final LocalReply CONNECT_FAILED =
            new LocalReply(502, ErrorCause.CONNECT_FAILED, "the backend could not be reached", 0);
    public static final LocalReply UPSTREAM_TLS =
            new LocalReply(502, ErrorCause.UPSTREAM_TLS, "the backend could not be reached securely", 0);
    public static final LocalReply CONNECT_TIMEOUT =
            new LocalReply(504, ErrorCause.CONNECT_TIMEOUT, "the backend could not be reached in time", 0);
    public static final LocalReply UPSTREAM_RESET =
            new LocalReply(502, ErrorCause.UPSTREAM_RESET, "the backend closed the connection without an answer", 0);
    public static final LocalReply UPSTREAM_TIMEOUT =
            new LocalReply(504, ErrorCause.UPSTREAM_TIMEOUT, "the backend did not answer in time", 0);
    public static final LocalReply BAD_RESPONSE =
            new LocalReply(502, ErrorCause.BAD_RESPONSE, "the backend's answer was not valid HTTP", 0);
    public static final LocalReply HEADER_TIMEOUT =
            new LocalReply(408, ErrorCause.HEADER_TIMEOUT, "the request's header took too long", 0);
    public static final LocalReply CLIENT_TIMEOUT =
            new LocalReply(408, ErrorCause.CLIENT_TIMEOUT, "the request's body took too long", 0);
    public static final LocalReply BODY_TOO_LARGE =
            new LocalReply(413, ErrorCause.BODY_TOO_LARGE, "the request's body is too large", 0);
    public static final LocalReply BAD_FILTER =
            new LocalReply(503, ErrorCause.BAD_FILTER, "a filter of the application is not valid", 0);
    public static final LocalReply HEAD_TOO_LARGE =
            new LocalReply(431, ErrorCause.HEAD_TOO_LARGE, "the request's header is too large", 0);
    public static final LocalReply TARGET_TOO_LONG =
            new LocalReply(414, ErrorCause.TARGET_TOO_LONG, "the request's target is too long", 0);
    public static final LocalReply VERSION_NOT_SUPPORTED =
            new LocalReply(505, ErrorCause.VERSION_NOT_SUPPORTED, "this version of HTTP is not supported", 0);
    public static final LocalReply LOOP_DETECTED = new LocalReply(
            508, ErrorCause.LOOP_DETECTED, "the application sends this request back to the load balancer", 0);
    public static final LocalReply EXPECTATION_FAILED =
            new LocalReply(417, ErrorCause.BAD_REQUEST, "the Expect header has an unknown value", 0);

    public static final LocalReply BAD_BODY = badRequest("the request body is not valid");

    /** An error. */
    public LocalReply(int status, ErrorCause cause, String message, int retryAfterSeconds) {
        this(status, cause, message, retryAfterSeconds, null, null);
    }

    /**
     * A permanent redirect: 301, or 308 where the client has to repeat its method (RFC 9110, 15.4).
     *
     * @param isGet whether the method is GET or HEAD
     */
    public static LocalReply redirect(String location, boolean isGet) {
        return new LocalReply(
                isGet ? 301 : 308, null, "this is served by https\n", 0, "text/plain", "Location: " + location);
    }

    /** The answer to an HTTP-01 challenge (RFC 8555, 8.3). */
    public static LocalReply challenge(String content) {
        return new LocalReply(200, null, content, 0, "application/octet-stream", null);
    }

    /** For an invalid or ambiguous request. The detail is a constant text. */
    public static LocalReply badRequest(String detail) {
        return new LocalReply(400, ErrorCause.BAD_REQUEST, detail, 0);
    }

    /** For a path that could lead to different applications, depending on who reads it. The detail is a constant text. */
    public static LocalReply ambiguousPath(String detail) {
        return new LocalReply(400, ErrorCause.AMBIGUOUS_PATH, detail, 0);
    }

    /**
     * The whole response in HTTP/1.1 form.
     *
     * @param json whether the client prefers JSON to HTML
     * @param requestId letters, digits and the like only; see {@link RequestIds#acceptable}
     * @param keepAlive whether the connection stays open
     * @param withBody false for the response to HEAD, which has the same Content-Length but no body
     */
    public byte[] render(boolean json, String requestId, boolean keepAlive, boolean withBody) {
        String label = cause == null ? "" : cause.label();
        String type = contentType;
        String text = message;
        if (type == null) {
            type = json ? "application/json" : "text/html; charset=utf-8";
            text = json ? jsonBody(label, requestId) : htmlBody(requestId);
        }
        byte[] body = text.getBytes(StandardCharsets.UTF_8);
        StringBuilder head = new StringBuilder(512)
                .append("HTTP/1.1 ")
                .append(status)
                .append(' ')
                .append(reason(status))
                .append("\r\nContent-Type: ")
                .append(type)
                .append("\r\nContent-Length: ")
                .append(body.length)
                .append(cause == null ? "" : "\r\nCache-Control: no-store")
                .append("\r\nX-Request-Id: ")
                .append(requestId);
        if (cause != null) {
            head.append("\r\nX-Scrimp-Error: ").append(label);
        }
        if (retryAfterSeconds > 0) {
            head.append("\r\nRetry-After: ").append(retryAfterSeconds);
        }
        if (extra != null) {
            head.append("\r\n").append(extra);
        }
        head.append(keepAlive ? "\r\nConnection: keep-alive" : "\r\nConnection: close")
                .append("\r\n\r\n");
        byte[] before = head.toString().getBytes(StandardCharsets.US_ASCII);
        if (!withBody) {
            return before;
        }
        byte[] whole = Arrays.copyOf(before, before.length + body.length);
        System.arraycopy(body, 0, whole, before.length, body.length);
        return whole;
    }

    private String jsonBody(String error, String requestId) {
        return "{\"status\":" + status + ",\"error\":\"" + error + "\",\"message\":\"" + escapedForJson(message)
                + "\",\"request_id\":\"" + requestId + "\"}\n";
    }

    private String htmlBody(String requestId) {
        String title = status + " " + reason(status);
        return "<!doctype html><html lang=\"en\"><head><meta charset=\"utf-8\"><title>" + title
                + "</title></head><body><h1>" + title + "</h1><p>" + escapedForHtml(message) + "</p><p><small>"
                + requestId
                + "</small></p></body></html>\n";
    }

    private static String escapedForHtml(String text) {
        return text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;");
    }

    /** Control characters become spaces. */
    private static String escapedForJson(String text) {
        StringBuilder escaped = new StringBuilder(text.length());
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c == '"' || c == '\\') {
                escaped.append('\\');
            }
            escaped.append(c < ' ' ? ' ' : c);
        }
        return escaped.toString();
    }

    private static String reason(int status) {
        return switch (status) {
            case 200 -> "OK";
            case 301 -> "Moved Permanently";
            case 308 -> "Permanent Redirect";
            case 400 -> "Bad Request";
            case 401 -> "Unauthorized";
            case 403 -> "Forbidden";
            case 404 -> "Not Found";
            case 408 -> "Request Timeout";
            case 413 -> "Content Too Large";
            case 414 -> "URI Too Long";
            case 417 -> "Expectation Failed";
            case 421 -> "Misdirected Request";
            case 429 -> "Too Many Requests";
            case 431 -> "Request Header Fields Too Large";
            case 501 -> "Not Implemented";
            case 502 -> "Bad Gateway";
            case 503 -> "Service Unavailable";
            case 504 -> "Gateway Timeout";
            case 505 -> "HTTP Version Not Supported";
            case 508 -> "Loop Detected";
            default -> "Error";
        };
    }
}
