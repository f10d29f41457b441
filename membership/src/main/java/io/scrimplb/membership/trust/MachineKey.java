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
 * A key by which a machine proves to load balancers who it is, whatever the cluster secret is by then. The private part never leaves the
 * machine. {@link #toString()} does not show it. Immutable.
 */
public final class MachineKey {
    private final KeyPair pair;

    MachineKey(KeyPair pair) {
        this.pair = pair;
    }

    public static MachineKey generate() {
        return new MachineKey(P256.generate());
    }

    /** @throws SecretException if {@link #reveal} has not made the text */
    public static MachineKey parse(String text) throws SecretException {
        ByteBuffer bytes = ByteBuffer.wrap(CheckedBase64.decode(text).orElse(new byte[0]));
        try {
            PrivateKey key = P256.privateKey(CheckedBase64.take(bytes, P256.SCALAR_BYTES));
            return new MachineKey(new KeyPair(P256.publicKey(CheckedBase64.take(bytes, P256.POINT_BYTES)), key));
        } catch (GeneralSecurityException | BufferUnderflowException e) {
            throw new SecretException("key", "it is damaged");
        }
    }

    /** Both parts as text, for the machine's own file. */
    public String reveal() {
        return CheckedBase64.encode(ByteBuffer.allocate(P256.SCALAR_BYTES + P256.POINT_BYTES)
                .put(P256.scalar(pair.getPrivate()))
                .put(P256.point(pair.getPublic()))
                .array());
    }

    /** The public part as text. */
    public String publicKey() {
        return CheckedBase64.encode(P256.point(pair.getPublic()));
    }

    /** In the form of a {@link CredentialRef#id}. */
    public String id() {
        return ChainVerifier.keyId(pair.getPublic());
    }

    /**
     * The {@link #id} of another machine's key.
     *
     * @throws IllegalArgumentException if {@link #publicKey} has not made the text
     */
    public static String idOf(String publicKey) {
        return ChainVerifier.keyId(parsePublic(publicKey));
    }

    /** Proves to a load balancer that the holder of the invitation or token with an id has this key too. */
    public String proofFor(String id) {
        return CheckedBase64.encode(P256.sign(pair.getPrivate(), statement(id)));
    }

    /**
     * Whether {@link #proofFor} of a key has made a text.
     *
     * @throws IllegalArgumentException if {@link #publicKey} has not made the key
     */
    public static boolean isProof(String proof, String publicKey, String id) {
        return P256.verifies(
                parsePublic(publicKey),
                statement(id),
                CheckedBase64.decode(proof).orElse(new byte[0]));
    }

    /** No certificate and no signed part of a TLS handshake begins like this. */
    private static byte[] statement(String id) {
        return ("scrimp-lb enrollment with " + id).getBytes(StandardCharsets.US_ASCII);
    }

    /** Another key that follows from this one, and tells nothing about it. */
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

    /** @param secret that a load balancer has to have, or to have had */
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
