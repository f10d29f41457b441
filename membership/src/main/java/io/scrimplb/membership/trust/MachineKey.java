package io.scrimplb.membership.trust;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.spec.InvalidKeySpecException;
import java.util.List;
import java.util.Optional;

/**
 * The key pair that identifies a machine to load balancers. It stays valid when the cluster secret is rotated. The
 * private key never leaves the machine, and {@link #toString()} does not reveal it. Immutable.
 */
public final class MachineKey {
    private final KeyPair pair;

    MachineKey(KeyPair pair) {
        this.pair = pair;
    }

    public static MachineKey generate() {
        return new MachineKey(P256.generate());
    }

    /**
     * Parses the output of {@link #reveal}.
     *
     * @throws SecretException if the text is malformed
     */
    public static MachineKey parse(String text) throws SecretException {
        ByteBuffer bytes = ByteBuffer.wrap(CheckedBase64.decode(text).orElse(new byte[0]));
        try {
            PrivateKey key = P256.privateKey(CheckedBase64.take(bytes, P256.SCALAR_BYTES));
            return new MachineKey(new KeyPair(P256.publicKey(CheckedBase64.take(bytes, P256.POINT_BYTES)), key));
        } catch (GeneralSecurityException | BufferUnderflowException e) {
            throw new SecretException("key", "it is damaged");
        }
    }

    /** Returns the private and public key as text, for storage on this machine. */
    public String reveal() {
        return CheckedBase64.encode(ByteBuffer.allocate(P256.SCALAR_BYTES + P256.POINT_BYTES)
                .put(P256.scalar(pair.getPrivate()))
                .put(P256.point(pair.getPublic()))
                .array());
    }

    /** Returns the public key as text. */
    public String publicKey() {
        return CheckedBase64.encode(P256.point(pair.getPublic()));
    }

    /** Returns the key's id, in the format of a {@code CredentialRef.id}. */
    public String id() {
        return ChainVerifier.keyId(pair.getPublic());
    }

    /**
     * Returns the {@link #id} for the text form of a public key.
     *
     * @throws IllegalArgumentException if the text is not a valid output of {@link #publicKey}
     */
    public static String idOf(String publicKey) {
        return ChainVerifier.keyId(parsePublic(publicKey));
    }

    /** Proves ownership of this key during enrollment, by signing the ID of the invitation or join token. */
    public String proofFor(String id) {
        return CheckedBase64.encode(P256.sign(pair.getPrivate(), statement(id)));
    }

    /**
     * Verifies a signature created by {@link #proofFor}.
     *
     * @throws IllegalArgumentException if the key is not a valid output of {@link #publicKey}
     */
    public static boolean isProof(String proof, String publicKey, String id) {
        return P256.verifies(
                parsePublic(publicKey),
                statement(id),
                CheckedBase64.decode(proof).orElse(new byte[0]));
    }

    /** Returns the message to sign. Its prefix prevents confusion with a certificate or signed TLS handshake data. */
    private static byte[] statement(String id) {
        return ("scrimp-lb enrollment with " + id).getBytes(StandardCharsets.US_ASCII);
    }

    /** Derives another key deterministically. The derived key reveals nothing about this key. */
    public MachineKey derive(String purpose) {
        byte[] scalar = P256.scalar(pair.getPrivate());
        return new MachineKey(
                P256.derive(Hkdf.derive("scrimp-lb machine key v1", scalar, purpose, P256.SCALAR_SEED_BYTES)));
    }

    static PublicKey parsePublic(String text) {
        try {
            return P256.publicKey(CheckedBase64.decode(text)
                    .filter(point -> point.length == P256.POINT_BYTES)
                    .orElseThrow(InvalidKeySpecException::new));
        } catch (InvalidKeySpecException e) {
            throw new IllegalArgumentException("the key is malformed");
        }
    }

    /**
     * Returns an enrollment client that authenticates with this key.
     *
     * @param secret a current or former cluster secret, used to verify the load balancer
     */
    public EnrollmentClient enrollmentClient(ClusterSecret secret) {
        return enrollmentClient(secret.authority());
    }

    EnrollmentClient enrollmentClient(ClusterAuthority trusted) {
        CertificateSigner self = new CertificateSigner(CertificateWriter.name(id()), pair.getPrivate());
        return new EnrollmentClient(
                pair.getPrivate(), self.issue(pair.getPublic(), Optional.empty()), List.of(trusted));
    }

    KeyPair pair() {
        return pair;
    }

    @Override
    public String toString() {
        return "MachineKey[" + id() + "]";
    }
}
