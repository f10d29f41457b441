package io.scrimplb.proxy.http;

import io.scrimplb.proxy.balance.SplitMix;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.random.RandomGenerator;

/**
 * Generates request ids: 128 bits as 32 hex digits, unique in practice but not secret. One for each event loop; not thread-safe. Uses
 * SplitMix64 (Steele, Lea, Flood, "Fast Splittable Pseudorandom Number Generators", OOPSLA 2014) with a random seed.
 */
public final class RequestIds {
    /** Length of a generated ID, in characters. */
    public static final int LENGTH = 32;

    /** Maximum length of a client-supplied ID, in characters. */
    public static final int MAX_FOREIGN_LENGTH = 128;

    private static final long GOLDEN_GAMMA = 0x9e3779b97f4a7c15L;
    private static final byte[] HEX = {'0', '1', '2', '3', '4', '5', '6', '7', '8', '9', 'a', 'b', 'c', 'd', 'e', 'f'};

    private final long prefix;
    private long state;

    public RequestIds() {
        this(new SecureRandom());
    }

    public RequestIds(RandomGenerator seeds) {
        prefix = seeds.nextLong();
        state = seeds.nextLong();
    }

    public String next() {
        byte[] id = new byte[LENGTH];
        writeNext(id, 0);
        return new String(id, StandardCharsets.US_ASCII);
    }

    public void writeNext(byte[] into, int offset) {
        state += GOLDEN_GAMMA;
        writeHex(SplitMix.mix(prefix ^ state), into, offset);
        state += GOLDEN_GAMMA;
        writeHex(SplitMix.mix(state), into, offset + 16);
    }

    /**
     * Returns whether a request ID supplied by a client is safe to forward and log. It may contain only letters, digits
     * and {@code . _ : + / = @ -}.
     */
    public static boolean acceptable(byte[] value, int offset, int length) {
        if (length < 1 || length > MAX_FOREIGN_LENGTH) {
            return false;
        }
        for (int i = offset; i < offset + length; i++) {
            int c = value[i];
            boolean fine = (c >= '0' && c <= '9')
                    || (c >= 'a' && c <= 'z')
                    || (c >= 'A' && c <= 'Z')
                    || (c > 0 && "._:+/=@-".indexOf(c) >= 0);
            if (!fine) {
                return false;
            }
        }
        return true;
    }

    private static void writeHex(long bits, byte[] into, int offset) {
        long rest = bits;
        for (int i = offset + 15; i >= offset; i--) {
            into[i] = HEX[(int) (rest & 15)];
            rest >>>= 4;
        }
    }
}
