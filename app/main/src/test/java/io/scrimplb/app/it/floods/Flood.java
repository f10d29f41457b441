package io.scrimplb.app.it.floods;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.scrimplb.app.it.rig.MemoryMode;
import java.nio.ByteBuffer;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** What a stranger sends on each of many connections to make a load balancer hold memory. Texts stand for their bytes. */
enum Flood {
    /** Each head names one HPACK entry of 4 KB seven times, and no body follows. */
    COMPRESSED_HEADS(Port.HTTP, 30, Frames.compressedHeads()),
    COMPRESSED_HEADS_BY_TLS(Port.HTTPS, 30, Frames.compressedHeads()),
    OPEN_STREAMS(Port.HTTP, 100, Frames.streams(id -> Frames.put(id, ""))),
    RESET_STREAMS(Port.HTTP, 60, Frames.streams(id -> Frames.put(id, "") + Frames.reset(id))),
    CLOSED_WINDOWS(Port.HTTP, 300, Frames.closedWindows()),
    TINY_TABLE_ENTRIES(Port.HTTP, 2_000, Frames.PREFACE + Frames.put(1, "@\1a\1b".repeat(120))),
    UNFINISHED_FIELD_BLOCKS(Port.HTTP, 500, Frames.unfinishedBlock()),
    UNFINISHED_HEADS(Port.HTTP, 3_000, "GET / HTTP/1.1\r\nHost: a\r\nLong: " + "x".repeat(30_000)),
    LONG_HEADS(Port.HTTP, 1_000, "PUT /" + "x".repeat(30_000) + " HTTP/1.1\r\nHost: a\r\nContent-Length: 9\r\n\r\n"),
    SILENT_CONNECTIONS(Port.HTTP, 14_000, ""),
    SILENT_SESSIONS(Port.TCP, 8_000, "");

    enum Port {
        HTTP,
        HTTPS,
        TCP
    }

    final Port port;

    /** So many are open at a time. They need more than the budget of a load balancer with 128 MB. */
    private final int connections;

    private final String text;

    Flood(Port port, int connections, String text) {
        this.port = port;
        this.connections = connections;
        this.text = text;
    }

    /** The shipped settings have up to three times the budget. The largest floods are limited by open files instead. */
    int connections(MemoryMode mode) {
        return mode == MemoryMode.SMALL || connections > 2_000 ? connections : 3 * connections;
    }

    byte[] bytes() {
        return text.getBytes(ISO_8859_1);
    }

    /** The start of an HTTP/2 connection that takes so many bytes of each response. The window of the connection is no limit. */
    static byte[] prefaceWithWindow(int bytes) {
        String window = new String(ByteBuffer.allocate(4).putInt(bytes).array(), ISO_8859_1);
        return (Frames.PREFACE
                        + Frames.frame(Frames.SETTINGS, 0, 0, "\0\4" + window)
                        + Frames.frame(Frames.WINDOW_UPDATE, 0, 0, "\177\0\0\0"))
                .getBytes(ISO_8859_1);
    }

    /** HTTP/2 requests for a path, on a connection that has carried {@code earlier} requests. */
    static byte[] requests(int earlier, int requests, String path) {
        StringBuilder text = new StringBuilder();
        String fields = "\202\206\4" + (char) path.length() + path + "\1\1a";
        for (int i = earlier; i < earlier + requests; i++) {
            text.append(Frames.frame(Frames.HEADERS, Frames.END_HEADERS | Frames.END_STREAM, 2 * i + 1, fields));
        }
        return text.toString().getBytes(ISO_8859_1);
    }

    /** HTTP/2 by hand (RFC 9113, RFC 7541). */
    private static final class Frames {
        private static final int DATA = 0;
        private static final int HEADERS = 1;
        private static final int RST_STREAM = 3;
        private static final int SETTINGS = 4;
        private static final int WINDOW_UPDATE = 8;
        private static final int CONTINUATION = 9;
        private static final int END_STREAM = 1;
        private static final int END_HEADERS = 4;
        private static final String PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(SETTINGS, 0, 0, "");

        static String compressedHeads() {
            String entry = "@\1x\177\241\36" + "v".repeat(4_000);
            String index = "\276";
            return streams(id -> put(id, (id == 1 ? entry : index) + index.repeat(6)));
        }

        /** Each GET has one byte of an unfinished body, and no window for its response. */
        static String closedWindows() {
            return streams(id -> (id == 1 ? frame(SETTINGS, 0, 0, "\0\4\0\0\0\0") : "")
                    + frame(HEADERS, END_HEADERS, id, "\202\207\204\1\1a")
                    + frame(DATA, 0, id, "x"));
        }

        static String unfinishedBlock() {
            String part = "x".repeat(16_000);
            return PREFACE
                    + frame(HEADERS, 0, 1, part)
                    + frame(CONTINUATION, 0, 1, part).repeat(3);
        }

        static String streams(IntFunction<String> frames) {
            return IntStream.range(0, 128)
                    .map(i -> 2 * i + 1)
                    .mapToObj(frames)
                    .collect(Collectors.joining("", PREFACE, ""));
        }

        /** PUT https://a/ with further fields. */
        static String put(int stream, String fields) {
            return frame(HEADERS, END_HEADERS, stream, "\2\3PUT\207\204\1\1a" + fields);
        }

        static String reset(int stream) {
            return frame(RST_STREAM, 0, stream, "\0\0\0\10");
        }

        private static String frame(int type, int flags, int stream, String payload) {
            int[] header = {
                0, payload.length() >> 8, payload.length() & 0xff, type, flags, 0, 0, stream >> 8, stream & 0xff
            };
            return new String(header, 0, header.length) + payload;
        }
    }
}
