package io.scrimplb.proxy.strict;

/**
 * An error reply of the proxy, byte for byte, for a client that does not prefer JSON.
 *
 * @param status status code and reason
 * @param cause value of {@code X-Scrimp-Error}
 * @param message text for the user
 * @param connection value of {@code Connection}
 */
record ErrorReply(String status, String cause, String message, String connection) {
    private static final int REQUEST_ID_LENGTH = 32;

    static ErrorReply badResponse() {
        return new ErrorReply(
                "502 Bad Gateway", "bad-response", "the backend's response was not valid HTTP", "keep-alive");
    }

    /** The same reply with {@code Connection: close}. */
    ErrorReply closing() {
        return new ErrorReply(status, cause, message, "close");
    }

    /** The whole response, with {@code {id}} for the request id. */
    String text() {
        return head() + body();
    }

    /** The response to HEAD. */
    String head() {
        int length = body().length() - "{id}".length() + REQUEST_ID_LENGTH;
        return "HTTP/1.1 " + status + "\r\nContent-Type: text/html; charset=utf-8\r\nContent-Length: " + length
                + "\r\nCache-Control: no-store\r\nX-Request-Id: {id}\r\nX-Scrimp-Error: " + cause + "\r\nConnection: "
                + connection + "\r\n\r\n";
    }

    private String body() {
        return "<!doctype html><html lang=\"en\"><head><meta charset=\"utf-8\"><title>" + status
                + "</title></head><body><h1>" + status + "</h1><p>" + message
                + "</p><p><small>{id}</small></p></body></html>\n";
    }
}
