package io.scrimplb.membership.trust;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Base64;
import java.util.Optional;
import java.util.zip.CRC32;

/**
 * Encodes tokens and invitations in unpadded base64url (RFC 4648, 5), with a CRC-32 appended to the payload. The
 * checksum catches almost all typing errors. It always detects a single wrong character or a swap of adjacent
 * characters. Stateless.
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

    /**
     * Decodes the text and returns the payload. Returns empty if the checksum is wrong or the encoding is not
     * canonical.
     */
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
