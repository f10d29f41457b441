package io.scrimplb.proxy.tls;

import io.netty.buffer.ByteBuf;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Finds the ClientHello at the beginning of a connection. The message may span several TLS records (RFC 8446, 5.1), and
 * each record may arrive in several reads. No input is consumed, so the bytes can be passed to the handler that serves
 * the connection. Each connection needs its own instance. Not thread-safe.
 */
public final class ClientHelloReader {
    /**
     * Maximum total size of the TLS records that carry the ClientHello. Browsers send 0.5 to 2 KiB, including
     * post-quantum key shares.
     */
    public static final int MAX_BYTES = 16 * 1024;

    private static final int RECORD_HEADER_BYTES = 5;
    private static final int HANDSHAKE_HEADER_BYTES = 4;
    private static final int HANDSHAKE_RECORD = 22;
    private static final int CLIENT_HELLO = 1;

    /** The classification of the bytes received so far. */
    public enum State {
        /** More bytes are needed. */
        INCOMPLETE,
        /** The whole ClientHello has arrived, and is available from {@link #hello}. */
        COMPLETE,
        /** HTTP or another text protocol in clear text. */
        CLEAR_TEXT,
        /** Neither TLS nor text. */
        FOREIGN,
        /** The input starts like TLS but is malformed, or has a list that is too long. */
        MALFORMED,
        /** The ClientHello is larger than {@link #MAX_BYTES}. */
        TOO_LARGE
    }

    private State state = State.INCOMPLETE;
    private @Nullable ClientHello hello;

    /** Offset of the first record that has not been examined. */
    private int nextRecord;

    /** The number of ClientHello bytes found so far, not counting the headers of the TLS records that carry them. */
    private int gathered;

    /**
     * Examines the received bytes.
     *
     * @param in all bytes received on the connection so far, including the bytes passed to earlier calls
     */
    public State read(ByteBuf in) {
        if (state == State.INCOMPLETE) {
            state = parse(in);
        }
        return state;
    }

    /** Returns the parsed ClientHello. May be called only after {@code read} has returned {@code COMPLETE}. */
    public ClientHello hello() {
        return Objects.requireNonNull(hello, "there is no ClientHello");
    }

    /** Returns the total size of the records that have been examined. */
    public int recordBytes() {
        return nextRecord;
    }

    private State parse(ByteBuf in) {
        int from = in.readerIndex();
        int available = in.readableBytes();
        if (available == 0) {
            return State.INCOMPLETE;
        }
        if (nextRecord == 0 && in.getByte(from) != HANDSHAKE_RECORD) {
            return isText(in.getByte(from)) ? State.CLEAR_TEXT : State.FOREIGN;
        }
        while (available - nextRecord >= RECORD_HEADER_BYTES) {
            int at = from + nextRecord;
            int length = in.getUnsignedShort(at + 3);
            // Any minor version is accepted: clients send old ones for compatibility (RFC 8446, 5.1).
            if (in.getByte(at) != HANDSHAKE_RECORD || in.getByte(at + 1) != 3 || length == 0) {
                return State.MALFORMED;
            }
            if (nextRecord + RECORD_HEADER_BYTES + length > MAX_BYTES) {
                return State.TOO_LARGE;
            }
            if (available - nextRecord < RECORD_HEADER_BYTES + length) {
                return State.INCOMPLETE;
            }
            nextRecord += RECORD_HEADER_BYTES + length;
            gathered += length;
            if (gathered >= HANDSHAKE_HEADER_BYTES) {
                State found = parseMessage(in);
                if (found != State.INCOMPLETE) {
                    return found;
                }
            }
        }
        return State.INCOMPLETE;
    }

    /** Parses the message if it is complete. */
    private State parseMessage(ByteBuf in) {
        byte[] head = gather(in, HANDSHAKE_HEADER_BYTES);
        if (head[0] != CLIENT_HELLO) {
            return State.MALFORMED;
        }
        int length = HANDSHAKE_HEADER_BYTES + ((head[1] & 0xff) << 16 | (head[2] & 0xff) << 8 | head[3] & 0xff);
        if (length > MAX_BYTES) {
            return State.TOO_LARGE;
        }
        if (gathered < length) {
            return State.INCOMPLETE;
        }
        // Reject extra bytes after the ClientHello. The message must end at a record boundary (RFC 8446, 5.1).
        if (gathered > length) {
            return State.MALFORMED;
        }
        ClientHello found = ClientHelloParser.parse(gather(in, length), HANDSHAKE_HEADER_BYTES);
        hello = found;
        return found == null ? State.MALFORMED : State.COMPLETE;
    }

    /** Returns the first {@code count} bytes of the ClientHello, joined from the TLS records that carry it. */
    private static byte[] gather(ByteBuf in, int count) {
        byte[] bytes = new byte[count];
        int at = in.readerIndex();
        for (int done = 0; done < count; ) {
            int length = Math.min(in.getUnsignedShort(at + 3), count - done);
            in.getBytes(at + RECORD_HEADER_BYTES, bytes, done, length);
            done += length;
            at += RECORD_HEADER_BYTES + in.getUnsignedShort(at + 3);
        }
        return bytes;
    }

    /**
     * Returns whether a byte can start an HTTP request, which begins with a letter or an empty line (RFC 9112, 2.2).
     */
    private static boolean isText(byte first) {
        return first >= 'A' && first <= 'Z' || first >= 'a' && first <= 'z' || first == '\r' || first == '\n';
    }
}
