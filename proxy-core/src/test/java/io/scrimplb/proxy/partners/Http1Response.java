package io.scrimplb.proxy.partners;

import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Collectors;

/** Writes a response of HTTP/2 or HTTP/3 as one of HTTP/1.1, for a {@link Gateway}. */
final class Http1Response {
    private final MessageHead request;
    private final OutputStream out;
    private boolean begun;
    private boolean chunked;
    private String trailers = "";

    Http1Response(MessageHead request, OutputStream out) {
        this.request = request;
        this.out = out;
    }

    /**
     * Takes an interim response, the header or the trailers.
     *
     * @param fields lines, the first of a header with {@code :status}
     * @param last whether it is known that no body follows
     */
    void headers(List<String> fields, boolean last) throws IOException {
        if (begun) {
            trailers = lines(fields);
            return;
        }
        int status = Integer.parseInt(fields.get(0).substring(":status: ".length()));
        String head = "HTTP/1.1 " + status + " Whatever\r\n" + lines(fields.subList(1, fields.size()));
        begun = status >= 200;
        boolean never = !begun || request.method().equals("HEAD") || status == 204 || status == 304;
        if (!never && fields.stream().noneMatch(field -> field.startsWith("content-length: "))) {
            chunked = !last;
            head += chunked ? "Transfer-Encoding: chunked\r\n" : "Content-Length: 0\r\n";
        }
        write(head + "\r\n");
    }

    /** Takes the response that opens a WebSocket. All data after it pass as they are. */
    void switchToWebSocket(List<String> fields) throws IOException {
        begun = true;
        write("HTTP/1.1 101 Whatever\r\n" + lines(fields.subList(1, fields.size()))
                + "Upgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Accept: "
                + WebSocketEndpoint.accept(request.value("Sec-WebSocket-Key")) + "\r\n\r\n");
    }

    void data(byte[] bytes) throws IOException {
        if (!chunked) {
            out.write(bytes);
        } else if (bytes.length > 0) {
            write(Integer.toHexString(bytes.length) + "\r\n" + new String(bytes, StandardCharsets.ISO_8859_1) + "\r\n");
        }
    }

    void end() throws IOException {
        if (!begun) {
            throw new EOFException("the stream ended without a response");
        }
        write(chunked ? "0\r\n" + trailers + "\r\n" : "");
    }

    private static String lines(List<String> fields) {
        return fields.stream().map(field -> field + "\r\n").collect(Collectors.joining());
    }

    private void write(String text) throws IOException {
        out.write(text.getBytes(StandardCharsets.ISO_8859_1));
    }
}
