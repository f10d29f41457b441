package io.scrimplb.membership.trust;

import io.scrimplb.io.Sha256;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import javax.crypto.Mac;

/**
 * HKDF with HMAC-SHA-256 (RFC 5869). Stateless.
 *
 * <p>The JDK has it only from version 25 on. Bouncy Castle's gives the same keys, but would load dozens of classes at
 * every start.
 */
final class Hkdf {
    private static final int HASH_BYTES = 32;
    /** RFC 5869, 2.3: at most 255 blocks. */
    private static final int MAX_BYTES = 255 * HASH_BYTES;

    private Hkdf() {}

    /**
     * Derives key bytes from secret input, by HKDF's extract and expand steps (RFC 5869, 2.2 and 2.3).
     *
     * @param salt a non-empty value that need not be secret
     * @param input the secret keying material
     * @param info the purpose of the result; different purposes give independent results
     * @param bytes the length of the result, 1 to 8160
     */
    static byte[] derive(byte[] salt, byte[] input, byte[] info, int bytes) {
        if (bytes < 1 || bytes > MAX_BYTES) {
            throw new IllegalArgumentException(bytes + " bytes are not between 1 and " + MAX_BYTES);
        }
        Mac mac = Sha256.hmac(Sha256.hmac(salt).doFinal(input));
        byte[] output = new byte[bytes];
        byte[] block = {};
        int done = 0;
        for (int counter = 1; done < bytes; counter++) {
            mac.update(block);
            mac.update(info);
            mac.update((byte) counter);
            block = mac.doFinal();
            int length = Math.min(block.length, bytes - done);
            System.arraycopy(block, 0, output, done, length);
            done += length;
        }
        Arrays.fill(block, (byte) 0);
        return output;
    }

    static byte[] derive(String salt, byte[] input, String info, int bytes) {
        return derive(salt.getBytes(StandardCharsets.US_ASCII), input, info.getBytes(StandardCharsets.US_ASCII), bytes);
    }
}
