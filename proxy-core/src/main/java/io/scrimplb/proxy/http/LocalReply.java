package io.scrimplb.proxy.http;

import io.netty.handler.codec.http.HttpResponseStatus;
import io.scrimplb.proxy.telemetry.ErrorCause;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A complete response that the proxy sends itself: an error, or whatever a filter or responder answers. Immutable, so it may be a constant.
 * The response to HEAD and the statuses 204, 205 and 304 are sent without the body.
 *
 * @param status 200 to 599
 * @param cause the error, for {@code X-Scrimp-Error}, the counters and the access log; null if the reply is no error
 * @param message one sentence for the client's user, without bytes of the request. Markup in it is escaped
 * @param headers without those that the proxy writes itself: {@code Content-Length}, hop-by-hop headers, {@code X-Request-Id} and {@code
 *     X-Scrimp-Error}
 * @param body its bytes must not change; null for a page with the message, in HTML or JSON as the client prefers
 */
public record LocalReply(
        int status,
        @Nullable ErrorCause cause,
        String message,
        List<HttpHeader> headers,
        @Nullable ByteBuffer body) {
    private static final String CONTENT_TYPE = "Content-Type";

    public static final LocalReply UNKNOWN_HOST =
            new LocalReply(404, ErrorCause.UNKNOWN_HOST, "no application is configured for this host and path", 0);
    public static final LocalReply BANNED = new LocalReply(403, ErrorCause.BANNED, "your address is banned", 0);
    public static final LocalReply MISDIRECTED = new LocalReply(
            421, ErrorCause.MISDIRECTED, "this connection does not serve the requested host or scheme", 0);
    public static final LocalReply NO_APPLICATIONS =
            new LocalReply(503, ErrorCause.NO_APPLICATIONS, "no backends configured - please try again soon", 5);
    public static final LocalReply NO_ENDPOINT =
            new LocalReply(503, ErrorCause.NO_ENDPOINT, "the application has no backend at the moment", 5);
    public static final LocalReply START_FAILED =
            new LocalReply(503, ErrorCause.NO_ENDPOINT, "the application was asleep and could not be started", 5);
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
            new LocalReply(502, ErrorCause.UPSTREAM_RESET, "the backend closed the connection without responding", 0);
    public static final LocalReply UPSTREAM_TIMEOUT =
            new LocalReply(504, ErrorCause.UPSTREAM_TIMEOUT, "the backend did not respond in time", 0);
    public static final LocalReply BAD_RESPONSE =
            new LocalReply(502, ErrorCause.BAD_RESPONSE, "the backend's response was not valid HTTP", 0);
    public static final LocalReply HEADER_TIMEOUT =
            new LocalReply(408, ErrorCause.HEADER_TIMEOUT, "timed out waiting for the request header", 0);
    public static final LocalReply CLIENT_TIMEOUT =
            new LocalReply(408, ErrorCause.CLIENT_TIMEOUT, "timed out waiting for the request body", 0);
    public static final LocalReply BODY_TOO_LARGE =
            new LocalReply(413, ErrorCause.BODY_TOO_LARGE, "the request body is too large", 0);
    public static final LocalReply BAD_FILTER =
            new LocalReply(503, ErrorCause.BAD_FILTER, "a filter of the application is not valid", 0);
    public static final LocalReply HEAD_TOO_LARGE =
            new LocalReply(431, ErrorCause.HEAD_TOO_LARGE, "the request header is too large", 0);
    public static final LocalReply TARGET_TOO_LONG =
            new LocalReply(414, ErrorCause.TARGET_TOO_LONG, "the request target is too long", 0);
    public static final LocalReply VERSION_NOT_SUPPORTED =
            new LocalReply(505, ErrorCause.VERSION_NOT_SUPPORTED, "this version of HTTP is not supported", 0);
    public static final LocalReply LOOP_DETECTED = new LocalReply(
            508, ErrorCause.LOOP_DETECTED, "the application sends this request back to the load balancer", 0);
    public static final LocalReply EXPECTATION_FAILED =
            new LocalReply(417, ErrorCause.BAD_REQUEST, "the Expect header has an unknown value", 0);

    public static final LocalReply INTERNAL_ERROR =
            new LocalReply(500, ErrorCause.INTERNAL, "the load balancer failed to process the request", 0);
    public static final LocalReply BAD_BODY = badRequest("the request body is not valid");

    /** @throws IllegalArgumentException if the status is out of range, or the proxy writes one of the headers itself */
    public LocalReply {
        headers = List.copyOf(headers);
        body = body == null ? null : body.asReadOnlyBuffer();
        check(status, headers);
    }

    /**
     * An error page.
     *
     * @param retryAfterSeconds value of {@code Retry-After}; 0 for none
     */
    public LocalReply(int status, ErrorCause cause, String message, int retryAfterSeconds) {
        this(
                status,
                cause,
                message,
                retryAfterSeconds > 0
                        ? List.of(new HttpHeader("Retry-After", Integer.toString(retryAfterSeconds)))
                        : List.of(),
                null);
    }

    static void check(int status, List<HttpHeader> headers) {
        if (status < 200 || status > 599) {
            throw new IllegalArgumentException("the status " + status + " is not between 200 and 599");
        }
        for (HttpHeader header : headers) {
            boolean reserved = switch (HeaderEdit.kind(header.name())) {
                case HeaderField.HOP_BY_HOP,
                        HeaderField.CONNECTION,
                        HeaderField.CONTENT_LENGTH,
                        HeaderField.TRANSFER_ENCODING,
                        HeaderField.UPGRADE -> true;
                default -> header.is("X-Request-Id") || header.is("X-Scrimp-Error");
            };
            if (reserved) {
                throw new IllegalArgumentException("the proxy writes the header " + header.name() + " itself");
            }
        }
    }

    /** A reply that is no error, without headers and with an empty body. */
    public static LocalReply of(int status) {
        return new LocalReply(status, null, "", List.of(), ByteBuffer.allocate(0));
    }

    /** A reply that is no error, with a text in UTF-8 as its body. */
    public static LocalReply of(int status, String contentType, String text) {
        return new LocalReply(
                status,
                null,
                text,
                List.of(new HttpHeader(CONTENT_TYPE, contentType)),
                ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8)));
    }

    /**
     * The same reply with one more header line.
     *
     * @throws IllegalArgumentException if it is no valid {@link HttpHeader}, or the proxy writes it itself
     */
    public LocalReply withHeader(String name, String value) {
        List<HttpHeader> all = new ArrayList<>(headers);
        all.add(new HttpHeader(name, value));
        return new LocalReply(status, cause, message, all, body);
    }

    /** The same reply with a copy of these bytes as its body. */
    public LocalReply withBody(String contentType, byte[] content) {
        List<HttpHeader> all = new ArrayList<>(headers);
        all.removeIf(header -> header.is(CONTENT_TYPE));
        all.add(0, new HttpHeader(CONTENT_TYPE, contentType));
        return new LocalReply(status, cause, message, all, ByteBuffer.wrap(content.clone()));
    }

    /** The same reply, with the page of its message if it has no body yet. For the parameters see {@link #render}. */
    public LocalReply withPage(boolean json, String requestId) {
        if (body != null) {
            return this;
        }
        String page = json ? jsonBody(cause == null ? "" : cause.label(), requestId) : htmlBody(requestId);
        return withBody(json ? "application/json" : "text/html; charset=utf-8", page.getBytes(StandardCharsets.UTF_8));
    }

    /** A read-only view with its own position; null if the body is a page that is still to be made. */
    @Override
    public @Nullable ByteBuffer body() {
        return body == null ? null : body.duplicate();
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
     * @param requestId letters, digits and the like only
     * @param keepAlive whether the connection stays open
     * @param withBody false for the response to HEAD, which has the same Content-Length but no body
     */
    public byte[] render(boolean json, String requestId, boolean keepAlive, boolean withBody) {
        if (body == null) {
            return withPage(json, requestId).render(json, requestId, keepAlive, withBody);
        }
        boolean hasLength = status != 204 && status != 304;
        int length = hasLength && status != 205 ? body.remaining() : 0;
        StringBuilder head = new StringBuilder(512).append("HTTP/1.1 ").append(statusText(status));
        for (HttpHeader header : headers) {
            head.append("\r\n").append(header);
        }
        if (hasLength) {
            head.append("\r\nContent-Length: ").append(length);
        }
        if (cause != null && HttpHeader.first(headers, "Cache-Control").isEmpty()) {
            head.append("\r\nCache-Control: no-store");
        }
        head.append("\r\nX-Request-Id: ").append(requestId);
        if (cause != null) {
            head.append("\r\nX-Scrimp-Error: ").append(cause.label());
        }
        head.append(keepAlive ? "\r\nConnection: keep-alive" : "\r\nConnection: close")
                .append("\r\n\r\n");
        byte[] before = head.toString().getBytes(StandardCharsets.ISO_8859_1);
        if (!withBody) {
            return before;
        }
        byte[] whole = Arrays.copyOf(before, before.length + length);
        body.get(body.position(), whole, before.length, length);
        return whole;
    }

    private String jsonBody(String error, String requestId) {
        return "{\"status\":" + status + ",\"error\":\"" + error + "\",\"message\":\"" + escapedForJson(message)
                + "\",\"request_id\":\"" + requestId + "\"}\n";
    }

    private String htmlBody(String requestId) {
        String title = statusText(status);
        return "<!doctype html><html lang=\"en\"><head><meta charset=\"utf-8\"><title>" + title
                + "</title></head><body><h1>" + title + "</h1><p>" + escapedForHtml(message) + "</p><p><small>"
                + requestId
                + "</small></p></body></html>\n";
    }

    /** For the text of an element, and for a value in double quotes. */
    public static String escapedForHtml(String text) {
        return text.replace("&", "&amp;")
                .replace("<", "&lt;")
                .replace(">", "&gt;")
                .replace("\"", "&quot;");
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

    /** Code and reason phrase. Netty lacks some phrases, and has others from before RFC 9110. */
    static String statusText(int status) {
        String reason = switch (status) {
            case 208 -> "Already Reported";
            case 226 -> "IM Used";
            case 413 -> "Content Too Large";
            case 414 -> "URI Too Long";
            case 416 -> "Range Not Satisfiable";
            case 422 -> "Unprocessable Content";
            case 425 -> "Too Early";
            case 451 -> "Unavailable For Legal Reasons";
            case 508 -> "Loop Detected";
            default -> HttpResponseStatus.valueOf(status).reasonPhrase();
        };
        return status + " " + reason;
    }
}
