package io.scrimplb.membership.trust;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Base64;
import java.util.Optional;
import java.util.zip.CRC32;

/**
 * Encodes tokens and invitations as a payload followed by its CRC-32, in unpadded base64url (RFC 4648, 5). CRC-32
 * detects any error within 32 consecutive bits, which includes a wrong character or two swapped neighbours, and almost
 * all other errors. Stateless.
 */
final class CheckedBase64 {
    private CheckedBase64() {}

    static String encode(byte[] payload) {
        CRC32 crc = new CRC32();
        crc.update(payload);
        ByteBuffer checked =
                ByteBuffer.allocate(payload.length + Integer.BYTES).put(payload).putInt((int) crc.getValue());
        return Base64.getUrlEncoder().withoutPadding().encodeToString(checked.array());
    }

    /** Returns the payload, or empty if the text is not exactly an output of {@link #encode}. */
    static Optional<byte[]> decode(String text) {
        byte[] checked;
        try {
            checked = Base64.getUrlDecoder().decode(text);
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
        byte[] payload = Arrays.copyOf(checked, Math.max(0, checked.length - Integer.BYTES));
        return encode(payload).equals(text) ? Optional.of(payload) : Optional.empty();
    }

    /** Reads the next {@code length} bytes from the buffer. */
    static byte[] take(ByteBuffer from, int length) {
        byte[] bytes = new byte[length];
        from.get(bytes);
        return bytes;
    }
}
