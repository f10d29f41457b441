package io.scrimplb.proxy.partners;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.SplittableRandom;
import java.util.function.LongConsumer;
import java.util.zip.CRC32;

/**
 * Large bodies that are generated from a seed, written in pieces and compared by checksum, so that nobody has to keep them. The JVM
 * computes CRC-32 with the processor's own instructions even in code that it did not optimise.
 */
public final class BodyBytes {
    /** Small enough to notice soon that a direction has stalled. The system may double it. */
    public static final int SMALL_SOCKET_BUFFER = 32 * 1024;

    private static final int PIECE = 32 * 1024;

    /**
     * A body is made of stretches of this length. Each begins with a number of its own and goes on with a part of {@link #NOISE}
     * that this number chooses. Computing every byte would take longer than the proxy needs to forward it.
     */
    private static final int STRETCH = 1024;

    private static final int NOISE_BITS = 18;
    private static final byte[] NOISE = new byte[(1 << NOISE_BITS) + STRETCH];

    static {
        new SplittableRandom(1).nextBytes(NOISE);
    }

    private BodyBytes() {}

    /** The same bytes for the same seed and size. */
    public static byte[] of(long seed, int size) {
        byte[] bytes = new byte[size];
        fill(bytes, size, seed, 0);
        return bytes;
    }

    /** Writes {@code size} bytes and returns their checksum. */
    public static String write(OutputStream out, long seed, long size) throws IOException {
        return write(out, seed, size, written -> {});
    }

    /** Like the other method. Reports after each piece how much was written. */
    public static String write(OutputStream out, long seed, long size, LongConsumer progress) throws IOException {
        CRC32 digest = new CRC32();
        byte[] piece = new byte[PIECE];
        for (long done = 0; done < size; ) {
            int count = (int) Math.min(PIECE, size - done);
            fill(piece, count, seed, done);
            digest.update(piece, 0, count);
            out.write(piece, 0, count);
            done += count;
            progress.accept(done);
        }
        return Long.toHexString(digest.getValue());
    }

    /** The checksum of the bytes that {@link #write} generates. */
    public static String digest(long seed, long size) {
        try {
            return write(OutputStream.nullOutputStream(), seed, size);
        } catch (IOException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    /** Reads to the end. */
    public static String digest(InputStream in) throws IOException {
        return digest(in, read -> {});
    }

    /** Reads to the end. Reports after each piece how much was read. */
    public static String digest(InputStream in, LongConsumer progress) throws IOException {
        CRC32 digest = new CRC32();
        byte[] piece = new byte[PIECE];
        long total = 0;
        for (int count = in.read(piece); count >= 0; count = in.read(piece)) {
            digest.update(piece, 0, count);
            total += count;
            progress.accept(total);
        }
        return Long.toHexString(digest.getValue());
    }

    public static String digest(byte[] bytes) {
        CRC32 digest = new CRC32();
        digest.update(bytes);
        return Long.toHexString(digest.getValue());
    }

    /** @param offset position of the piece in the body, a multiple of {@link #STRETCH} */
    private static void fill(byte[] piece, int count, long seed, long offset) {
        for (int at = 0; at < count; at += STRETCH) {
            // Mixes seed and position (splitmix64), so that a lost or repeated piece changes the checksum.
            long z = seed + (offset + at) / Long.BYTES * 0x9E3779B97F4A7C15L;
            z = (z ^ (z >>> 30)) * 0xBF58476D1CE4E5B9L;
            z = (z ^ (z >>> 27)) * 0x94D049BB133111EBL;
            z ^= z >>> 31;
            int length = Math.min(STRETCH, count - at);
            System.arraycopy(NOISE, (int) (z >>> (Long.SIZE - NOISE_BITS)), piece, at, length);
            for (int i = 0; i < Math.min(Long.BYTES, length); i++) {
                piece[at + i] = (byte) (z >>> (i * Byte.SIZE));
            }
        }
    }
}
