package io.scrimplb.app.platform.certificates;

import io.scrimplb.io.Sha256;
import io.scrimplb.membership.trust.P256;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.PublicKey;
import java.security.interfaces.ECPublicKey;
import java.security.spec.X509EncodedKeySpec;
import java.util.Arrays;
import java.util.Base64;
import javax.crypto.Cipher;
import javax.crypto.KeyAgreement;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Encrypts text, such as a private key, so that only the recipient load balancer can read it. Thread-safe.
 *
 * <p>The scheme uses ECDH with an ephemeral key (SP 800-56A, 6.2.2.2), SHA-256 key derivation (SP 800-56C, 4.1) and
 * AES-256-GCM.
 *
 * <p>Each process generates its own key pair. Public keys are exchanged over the cluster connections, which are
 * authenticated only if the cluster has a secret. Without a secret, any member could pose as a load balancer.
 */
public final class SealedBox {
    private static final int TAG_BITS = 128;
    private static final int IV_BYTES = 12;
    private static final String SUITE = "scrimp-acme-1";

    private final KeyPair pair = P256.generate();

    /** Returns this recipient's public key as a Base64-encoded SubjectPublicKeyInfo. */
    public String publicKey() {
        return Base64.getEncoder().encodeToString(pair.getPublic().getEncoded());
    }

    /** @throws GeneralSecurityException if the text is not a P-256 public key */
    public static PublicKey publicKey(String text) throws GeneralSecurityException {
        try {
            PublicKey key = KeyFactory.getInstance("EC")
                    .generatePublic(new X509EncodedKeySpec(Base64.getDecoder().decode(text)));
            if (key instanceof ECPublicKey ec && ec.getParams().getOrder().bitLength() == 256) {
                return key;
            }
        } catch (IllegalArgumentException e) {
            throw new GeneralSecurityException("it is not base64");
        }
        throw new GeneralSecurityException("it is not a P-256 public key");
    }

    /**
     * Encrypts {@code text} so that only the owner of the public key {@code reader} can decrypt it.
     *
     * @param context a label that says what the text is, such as a certificate's host. Decryption fails unless the same
     *     label is passed to {@link #open}
     */
    public static String seal(PublicKey reader, String context, String text) {
        try {
            KeyPair fresh = P256.generate();
            byte[] from = fresh.getPublic().getEncoded();
            // A fixed initialisation vector is safe, because each message has a fresh key.
            Cipher cipher = cipher(Cipher.ENCRYPT_MODE, fresh, reader, from, reader.getEncoded(), context);
            byte[] sealed = cipher.doFinal(text.getBytes(StandardCharsets.UTF_8));
            ByteBuffer out = ByteBuffer.allocate(1 + from.length + sealed.length);
            out.put((byte) from.length).put(from).put(sealed);
            return Base64.getEncoder().encodeToString(out.array());
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JDK cannot seal with P-256 and AES-GCM", e);
        }
    }

    /**
     * Decrypts text that was encrypted with this object's public key.
     *
     * @throws GeneralSecurityException if the text was encrypted with another key or {@code context}, or was tampered
     *     with
     */
    public String open(String context, String sealed) throws GeneralSecurityException {
        byte[] bytes;
        try {
            bytes = Base64.getDecoder().decode(sealed);
        } catch (IllegalArgumentException e) {
            throw new GeneralSecurityException("it is not base64");
        }
        int length = bytes.length == 0 ? 0 : Byte.toUnsignedInt(bytes[0]);
        if (length == 0 || bytes.length <= 1 + length) {
            throw new GeneralSecurityException("it is incomplete");
        }
        byte[] from = Arrays.copyOfRange(bytes, 1, 1 + length);
        PublicKey writer = publicKey(Base64.getEncoder().encodeToString(from));
        Cipher cipher =
                cipher(Cipher.DECRYPT_MODE, pair, writer, from, pair.getPublic().getEncoded(), context);
        byte[] text = cipher.doFinal(bytes, 1 + length, bytes.length - 1 - length);
        return new String(text, StandardCharsets.UTF_8);
    }

    private static Cipher cipher(int mode, KeyPair own, PublicKey other, byte[] from, byte[] to, String context)
            throws GeneralSecurityException {
        KeyAgreement agreement = KeyAgreement.getInstance("ECDH");
        agreement.init(own.getPrivate());
        agreement.doPhase(other, true);
        byte[] counter = {0, 0, 0, 1};
        byte[] key =
                Sha256.hash(counter, agreement.generateSecret(), SUITE.getBytes(StandardCharsets.US_ASCII), from, to);
        Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
        cipher.init(mode, new SecretKeySpec(key, "AES"), new GCMParameterSpec(TAG_BITS, new byte[IV_BYTES]));
        cipher.updateAAD(context.getBytes(StandardCharsets.UTF_8));
        return cipher;
    }
}
