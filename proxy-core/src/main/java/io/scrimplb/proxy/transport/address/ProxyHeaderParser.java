package io.scrimplb.proxy.transport.address;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.netty.buffer.ByteBuf;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Parses a version 1 or 2 PROXY header at the start of a connection. The input may arrive in pieces of any size, and no
 * reference to it is kept. If there is no header, the parser detects that as early as possible.
 *
 * <p>Version 2 extensions are ignored. This includes the checksum extension, because TCP has its own checksum.
 */
public final class ProxyHeaderParser {
    /** The classification of the bytes received so far. */
    public enum Verdict {
        /** More bytes are needed. */
        MORE,
        /** There is no header. All bytes belong to the client. */
        NONE,
        /** A complete header. The input is positioned after it. */
        HEADER,
        /** The input starts like a header but is malformed. */
        MALFORMED
    }

    /** Maximum length of a version 1 header, including the CRLF. */
    static final int MAX_V1_BYTES = 107;

    /**
     * Maximum length of a version 2 header, as in nginx. It leaves room for extensions such as a client certificate.
     */
    static final int MAX_V2_BYTES = 4096;

    private static final byte[] V1 = ProxyHeader.V1_PREFIX.getBytes(US_ASCII);
    private static final byte[] V2 = ProxyHeader.V2_SIGNATURE.getBytes(US_ASCII);
    private static final int UNIX_BYTES = 2 * 108;
    private static final byte[] NOTHING = {};

    /** The signature that the input has matched so far. Empty before the first byte. */
    private byte[] prefix = NOTHING;

    private byte[] kept = NOTHING;
    private int count;

    /**
     * How many leading bytes of a version 2 header to parse, or 0 if not known yet. The remaining bytes are skipped.
     */
    private int wanted;

    private int skipped;
    private @Nullable ProxyHeader header;

    /** Consumes more input, up to the end of the header. Must not be called again after a result other than MORE. */
    public Verdict read(ByteBuf in) {
        while (in.isReadable()) {
            if (skipped > 0) {
                int length = Math.min(skipped, in.readableBytes());
                in.skipBytes(length);
                skipped -= length;
            } else {
                Verdict verdict = take(in);
                if (verdict != Verdict.MORE) {
                    return verdict;
                }
            }
            if (header != null && skipped == 0) {
                return Verdict.HEADER;
            }
        }
        return Verdict.MORE;
    }

    /** Returns the parsed header. Call this only after {@code read} has returned {@link Verdict#HEADER}. */
    public ProxyHeader header() {
        return Objects.requireNonNull(header, "no header was read");
    }

    /** Returns whether any byte has been consumed. */
    public boolean begun() {
        return count > 0;
    }

    /** Returns true once the full PROXY protocol signature has been read. */
    public boolean certain() {
        return count > 0 && count >= prefix.length;
    }

    /**
     * Returns the bytes that the parser consumed before it found that there is no PROXY header. The caller must treat
     * them as the start of the client's data.
     */
    public byte[] taken() {
        return Arrays.copyOf(prefix, count);
    }

    private Verdict take(ByteBuf in) {
        byte b = in.readByte();
        if (count == 0) {
            prefix = b == V1[0] ? V1 : V2;
        }
        if (count < prefix.length) {
            if (b != prefix[count]) {
                in.readerIndex(in.readerIndex() - 1);
                return Verdict.NONE;
            }
            count++;
            return Verdict.MORE;
        }
        if (kept.length == 0) {
            kept = Arrays.copyOf(prefix, MAX_V1_BYTES);
        }
        kept[count++] = b;
        return prefix == V1 ? takeV1(b) : takeV2();
    }

    private Verdict takeV1(byte b) {
        if (b == '\n' && kept[count - 2] == '\r') {
            header = ProxyHeaderV1Parser.parse(new String(kept, 0, count - 2, US_ASCII));
            return header == null ? Verdict.MALFORMED : Verdict.HEADER;
        }
        return count == MAX_V1_BYTES ? Verdict.MALFORMED : Verdict.MORE;
    }

    private Verdict takeV2() {
        if (count == ProxyHeader.V2_FIXED_BYTES && !parseStart()) {
            return Verdict.MALFORMED;
        }
        if (count == wanted && header == null) {
            header = parseAddresses();
        }
        return header != null && skipped == 0 ? Verdict.HEADER : Verdict.MORE;
    }

    /**
     * Parses the fixed-size start of a version 2 header and determines how many header bytes to keep. Returns false if
     * the header is malformed.
     */
    private boolean parseStart() {
        int command = kept[12] & 0xff;
        int family = kept[13] & 0xff;
        int length = (kept[14] & 0xff) << 8 | kept[15] & 0xff;
        if (ProxyHeader.V2_FIXED_BYTES + length > MAX_V2_BYTES) {
            return false;
        }
        int addressBytes = 0;
        if (command == ProxyHeader.V2_LOCAL) {
            header = ProxyHeader.LOCAL;
        } else if (command != ProxyHeader.V2_PROXY || family >> 4 > 3 || (family & 0xf) > 2) {
            return false;
        } else {
            int needed = addressBytes(family);
            if (length < needed) {
                return false;
            }
            if (family == ProxyHeader.TCP_OVER_IPV4 || family == ProxyHeader.TCP_OVER_IPV6) {
                addressBytes = needed;
            } else {
                // Accept the header but treat the client as unknown, because the header has no TCP addresses.
                header = ProxyHeader.UNKNOWN;
            }
        }
        wanted = ProxyHeader.V2_FIXED_BYTES + addressBytes;
        skipped = header == null ? 0 : length;
        return true;
    }

    private static int addressBytes(int family) {
        if ((family & 0xf) == 0) {
            return 0;
        }
        return switch (family >> 4) {
            case 1 -> ProxyHeader.IPV4_BYTES;
            case 2 -> ProxyHeader.IPV6_BYTES;
            case 3 -> UNIX_BYTES;
            default -> 0;
        };
    }

    private ProxyHeader parseAddresses() {
        int length = (kept[14] & 0xff) << 8 | kept[15] & 0xff;
        skipped = ProxyHeader.V2_FIXED_BYTES + length - wanted;
        int size = wanted == ProxyHeader.V2_FIXED_BYTES + ProxyHeader.IPV4_BYTES ? 4 : 16;
        ByteBuffer addressBytes = ByteBuffer.wrap(kept, ProxyHeader.V2_FIXED_BYTES, 2 * size + 4);
        byte[] client = new byte[size];
        byte[] destination = new byte[size];
        addressBytes.get(client).get(destination);
        int clientPort = addressBytes.getShort() & 0xffff;
        int destinationPort = addressBytes.getShort() & 0xffff;
        try {
            return new ProxyHeader(
                    new InetSocketAddress(InetAddress.getByAddress(client), clientPort),
                    new InetSocketAddress(InetAddress.getByAddress(destination), destinationPort),
                    true);
        } catch (UnknownHostException e) {
            throw new IllegalStateException("invalid address of " + size + " bytes", e);
        }
    }
}
