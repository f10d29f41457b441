package io.scrimplb.app.files.server;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A request encoded as FastCGI records (FastCGI Specification 1.0, sections 3 and 6.2). A request with a body is
 * buffered in a temporary file, which the kernel sends directly.
 */
final class FastCgiRequest {

    /** Maximum content length of one record. */
    static final int MAX_CONTENT_BYTES = 0xffff;

    static final int HEADER_BYTES = 8;
    static final int VERSION = 1;

    private static final int BEGIN_REQUEST = 1;
    private static final int PARAMS = 4;
    private static final int STDIN = 5;

    /**
     * The BEGIN_REQUEST body. It selects the Responder role and sets no flags, so the server closes the connection
     * after the request.
     */
    private static final String RESPONDER = "\0\1\0\0\0\0\0\0";

    /** Maximum size of the two length fields of a name-value pair. */
    private static final int MAX_LENGTHS_BYTES = 8;

    private final Optional<TemporaryFiles.Spool> spool;
    private final long beginningBytes;

    /**
     * The encoded BEGIN_REQUEST and PARAMS records. Empty if the request has a body, because the whole request then
     * goes into a temporary file.
     */
    private final ByteBuf beginning;

    private long bodyBytes;

    /**
     * Encodes the start of a request with the given CGI variables.
     *
     * @param spool a temporary file for buffering the request, or empty if there is no body. This object closes the
     *     file
     */
    FastCgiRequest(Map<String, String> variables, Optional<TemporaryFiles.Spool> spool) throws IOException {
        this.spool = spool;
        StringBuilder records = new StringBuilder(record(BEGIN_REQUEST, RESPONDER));
        StringBuilder pairs = new StringBuilder();
        variables.forEach((name, value) -> {
            String pair = pair(name, value);
            // Start a new record if this variable does not fit, because php-fpm cannot read a variable that is split
            // across records.
            if (pairs.length() + pair.length() > MAX_CONTENT_BYTES) {
                records.append(record(PARAMS, pairs.toString()));
                pairs.setLength(0);
            }
            pairs.append(pair);
        });
        ByteBuf bytes = Response.text(records + record(PARAMS, pairs.toString()));
        this.beginningBytes = bytes.readableBytes();
        this.beginning = spool.isEmpty() ? bytes : Unpooled.EMPTY_BUFFER;
        try {
            if (spool.isPresent()) {
                spool.get().append(bytes);
            }
        } catch (IOException e) {
            close();
            throw e;
        }
    }

    /** Returns whether each variable fits in a single record. */
    static boolean fits(Map<String, String> variables) {
        return variables.entrySet().stream()
                .allMatch(pair ->
                        pair.getKey().length() + pair.getValue().length() + MAX_LENGTHS_BYTES <= MAX_CONTENT_BYTES);
    }

    /** Adds a piece of the body, of at most {@link #MAX_CONTENT_BYTES}. */
    void append(ByteBuf piece) throws IOException {
        if (piece.isReadable()) {
            bodyBytes += piece.readableBytes();
            spool.orElseThrow().append(Response.text(header(STDIN, piece.readableBytes())));
            spool.orElseThrow().append(piece);
        }
    }

    /**
     * Sends the request and then closes this object. Write failures are ignored, because the server may respond without
     * reading the whole request.
     */
    void send(Channel server) {
        List<Object> parts = new ArrayList<>();
        parts.add(spool.<Object>map(file -> file.region(0, beginningBytes)).orElse(beginning));
        String length = spool.isEmpty() ? "" : Long.toString(bodyBytes);
        String last = pair("CONTENT_LENGTH", length) + (spool.isEmpty() ? "" : pair("HTTP_CONTENT_LENGTH", length));
        parts.add(Response.text(record(PARAMS, last) + record(PARAMS, "")));
        spool.ifPresent(file -> parts.add(file.region(beginningBytes, file.size() - beginningBytes)));
        for (Object part : parts) {
            var unused = server.write(part);
        }
        var unused = server.writeAndFlush(Response.text(record(STDIN, ""))).addListener(written -> close());
    }

    void close() {
        spool.ifPresent(TemporaryFiles.Spool::close);
    }

    private static String record(int type, String content) {
        return header(type, content.length()) + content;
    }

    /** Encodes a record header with request ID 1 and no padding. */
    private static String header(int type, int length) {
        return new String(
                new byte[] {VERSION, (byte) type, 0, 1, (byte) (length >> 8), (byte) length, 0, 0}, ISO_8859_1);
    }

    private static String pair(String name, String value) {
        return length(name) + length(value) + name + value;
    }

    /**
     * Encodes a string's length for FastCGI. Lengths up to 127 take one byte. Larger lengths take four bytes, with the
     * top bit set.
     */
    private static String length(String text) {
        return text.length() <= Byte.MAX_VALUE
                ? String.valueOf((char) text.length())
                : new String(
                        ByteBuffer.allocate(Integer.BYTES)
                                .putInt(text.length() | Integer.MIN_VALUE)
                                .array(),
                        ISO_8859_1);
    }
}
