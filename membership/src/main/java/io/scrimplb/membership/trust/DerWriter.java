package io.scrimplb.membership.trust;

import java.io.ByteArrayOutputStream;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;

/**
 * Writes the subset of DER (ITU-T X.690) that small certificates need. Each call appends one value. Methods for
 * container types, such as SEQUENCE, take a function that writes the nested values. Not thread-safe.
 */
public final class DerWriter {
    private static final int BOOLEAN = 0x01;
    private static final int INTEGER = 0x02;
    private static final int BIT_STRING = 0x03;
    static final int OCTET_STRING = 0x04;
    private static final int OBJECT_IDENTIFIER = 0x06;
    static final int UTF8_STRING = 0x0c;
    private static final int UTC_TIME = 0x17;
    private static final int GENERALIZED_TIME = 0x18;
    private static final int SEQUENCE = 0x30;
    private static final int SET = 0x31;
    /** The tag bits for a context-specific, constructed value. */
    private static final int EXPLICIT = 0xa0;

    private final ByteArrayOutputStream out = new ByteArrayOutputStream(512);

    /** Returns the bytes that {@code content} writes to a new writer. */
    public static byte[] bytesOf(Consumer<DerWriter> content) {
        DerWriter writer = new DerWriter();
        content.accept(writer);
        return writer.out.toByteArray();
    }

    public DerWriter sequence(Consumer<DerWriter> content) {
        return value(SEQUENCE, bytesOf(content));
    }

    public DerWriter set(Consumer<DerWriter> content) {
        return value(SET, bytesOf(content));
    }

    /** Appends a {@code [tag] EXPLICIT} value. */
    public DerWriter explicit(int tag, Consumer<DerWriter> content) {
        return value(EXPLICIT | tag, bytesOf(content));
    }

    public DerWriter bool(boolean value) {
        return value(BOOLEAN, new byte[] {(byte) (value ? 0xff : 0)});
    }

    public DerWriter integer(BigInteger value) {
        return value(INTEGER, value.toByteArray());
    }

    /** Appends a BIT STRING with no unused bits. */
    public DerWriter bitString(byte[] bytes) {
        byte[] content = new byte[bytes.length + 1];
        System.arraycopy(bytes, 0, content, 1, bytes.length);
        return value(BIT_STRING, content);
    }

    public DerWriter octetString(byte[] bytes) {
        return value(OCTET_STRING, bytes);
    }

    public DerWriter utf8(String text) {
        return value(UTF8_STRING, text.getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Appends a UTCTime.
     *
     * @param text the time as {@code YYMMDDhhmmssZ}
     */
    public DerWriter utcTime(String text) {
        return value(UTC_TIME, text.getBytes(StandardCharsets.US_ASCII));
    }

    /**
     * Appends a GeneralizedTime.
     *
     * @param text the time as {@code YYYYMMDDhhmmssZ}
     */
    public DerWriter generalizedTime(String text) {
        return value(GENERALIZED_TIME, text.getBytes(StandardCharsets.US_ASCII));
    }

    /**
     * Appends an object identifier.
     *
     * @param dotted the OID in dotted notation, such as {@code 1.2.840}; arcs may be arbitrarily large
     */
    public DerWriter oid(String dotted) {
        String[] arcs = dotted.split("\\.", -1);
        ByteArrayOutputStream content = new ByteArrayOutputStream();
        // X.690, 8.19.4: the first two arcs share one number.
        BigInteger first =
                new BigInteger(arcs[0]).multiply(BigInteger.valueOf(40)).add(new BigInteger(arcs[1]));
        base128(first, content);
        for (int i = 2; i < arcs.length; i++) {
            base128(new BigInteger(arcs[i]), content);
        }
        return value(OBJECT_IDENTIFIER, content.toByteArray());
    }

    /** Appends a value that is already encoded. */
    public DerWriter encoded(byte[] der) {
        out.writeBytes(der);
        return this;
    }

    /** Appends a value of any type. */
    public DerWriter value(int tag, byte[] content) {
        out.write(tag);
        length(content.length);
        out.writeBytes(content);
        return this;
    }

    /**
     * Writes a length (X.690, 8.1.3). A length below 128 takes one byte; a larger length is preceded by its byte count.
     */
    private void length(int length) {
        if (length < 0x80) {
            out.write(length);
            return;
        }
        int bytes = (Integer.SIZE - Integer.numberOfLeadingZeros(length) + 7) / 8;
        out.write(0x80 | bytes);
        for (int shift = 8 * (bytes - 1); shift >= 0; shift -= 8) {
            out.write(length >>> shift);
        }
    }

    /** Writes a number with seven bits per byte, setting the high bit in all bytes but the last (X.690, 8.19.2). */
    private static void base128(BigInteger number, ByteArrayOutputStream to) {
        int groups = Math.max(1, (number.bitLength() + 6) / 7);
        for (int group = groups - 1; group >= 0; group--) {
            int bits = number.shiftRight(7 * group).intValue() & 0x7f;
            to.write(group == 0 ? bits : bits | 0x80);
        }
    }
}
