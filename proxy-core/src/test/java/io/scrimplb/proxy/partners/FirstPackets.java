package io.scrimplb.proxy.partners;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.concurrent.ThreadLocalRandom;
import javax.crypto.Cipher;
import javax.crypto.Mac;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/** Makes the Initial packets of one QUIC connection, whose keys anybody can compute (RFC 9001, 5). */
public final class FirstPackets {
    public static final int FRAME_BYTES = 1_200;

    private static final byte[] SALT = HexFormat.of().parseHex("38762cf7f55934b34d179ae6a4c80cadccbb7f0a");
    private static final int HEADER_BYTES = 22;
    private static final int NUMBER_OFFSET = 18;
    private static final int TAG_BYTES = 16;

    private final byte[] id = new byte[8];
    private final byte[] secret;
    private int number;

    public FirstPackets() throws GeneralSecurityException {
        ThreadLocalRandom.current().nextBytes(id);
        secret = expand(mac(SALT).doFinal(id), "client in", 32);
    }

    /** @param frames {@link #FRAME_BYTES} of them; zeros are padding */
    public byte[] next(byte[] frames) throws GeneralSecurityException {
        byte[] packet = new byte[HEADER_BYTES + FRAME_BYTES + TAG_BYTES];
        ByteBuffer.wrap(packet)
                .put((byte) 0xc3)
                .putInt(1)
                .put((byte) id.length)
                .put(id)
                .putShort((short) 0)
                .putShort((short) (0x4000 | (packet.length - NUMBER_OFFSET)))
                .putInt(number++);
        byte[] nonce = expand(secret, "quic iv", 12);
        for (int i = 0; i < 4; i++) {
            nonce[8 + i] ^= packet[NUMBER_OFFSET + i];
        }
        Cipher body = Cipher.getInstance("AES/GCM/NoPadding");
        body.init(Cipher.ENCRYPT_MODE, key("quic key"), new GCMParameterSpec(8 * TAG_BYTES, nonce));
        body.updateAAD(packet, 0, HEADER_BYTES);
        body.doFinal(frames, 0, FRAME_BYTES, packet, HEADER_BYTES);
        Cipher header = Cipher.getInstance("AES/ECB/NoPadding");
        header.init(Cipher.ENCRYPT_MODE, key("quic hp"));
        byte[] mask = header.doFinal(packet, HEADER_BYTES, 16);
        packet[0] ^= (byte) (mask[0] & 0x0f);
        for (int i = 0; i < 4; i++) {
            packet[NUMBER_OFFSET + i] ^= mask[1 + i];
        }
        return packet;
    }

    private SecretKeySpec key(String label) throws GeneralSecurityException {
        return new SecretKeySpec(expand(secret, label, 16), "AES");
    }

    private static byte[] expand(byte[] from, String label, int bytes) throws GeneralSecurityException {
        byte[] name = ("tls13 " + label).getBytes(StandardCharsets.US_ASCII);
        Mac mac = mac(from);
        mac.update(new byte[] {0, (byte) bytes, (byte) name.length});
        mac.update(name);
        return Arrays.copyOf(mac.doFinal(new byte[] {0, 1}), bytes);
    }

    private static Mac mac(byte[] key) throws GeneralSecurityException {
        Mac mac = Mac.getInstance("HmacSHA256");
        mac.init(new SecretKeySpec(key, "HmacSHA256"));
        return mac;
    }
}
