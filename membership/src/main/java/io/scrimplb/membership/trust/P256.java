package io.scrimplb.membership.trust;

import io.scrimplb.io.Sha256;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.interfaces.ECPrivateKey;
import java.security.spec.ECFieldFp;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.ECParameterSpec;
import java.security.spec.ECPoint;
import java.security.spec.ECPrivateKeySpec;
import java.security.spec.ECPublicKeySpec;
import java.security.spec.InvalidKeySpecException;
import java.util.Arrays;
import java.util.HexFormat;
import javax.crypto.KeyAgreement;
import org.bouncycastle.util.BigIntegers;

/**
 * Keys of the curve P-256 (SP 800-186, 3.2.1.3) and ECDSA signatures with SHA-256. The JDK does all cryptography.
 * Stateless.
 */
public final class P256 {
    /** Length in bytes of a private key (a scalar), and also of one coordinate of a point. */
    static final int SCALAR_BYTES = 32;
    /** Length in bytes of a public key, which is a point with two coordinates. */
    static final int POINT_BYTES = 2 * SCALAR_BYTES;

    /**
     * Length of the seed for deriving a private key. The seed is 64 bits longer than the key, which makes modulo bias
     * negligible (FIPS 186-5, A.2.1).
     */
    static final int SCALAR_SEED_BYTES = SCALAR_BYTES + 8;

    private static final String CURVE = "secp256r1";
    private static final String ECDSA = "SHA256withECDSA";
    /**
     * The bytes of a SubjectPublicKeyInfo (RFC 5480, 2) that precede the coordinates. The final 04 marks an
     * uncompressed point.
     */
    private static final byte[] INFO_PREFIX =
            HexFormat.of().parseHex("3059301306072a8648ce3d020106082a8648ce3d03010703420004");

    private static final ECParameterSpec PARAMETERS = parameters();
    private static final BigInteger PRIME = ((ECFieldFp) PARAMETERS.getCurve().getField()).getP();

    private P256() {}

    /** Generates a random key pair. */
    public static KeyPair generate() {
        try {
            KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
            generator.initialize(new ECGenParameterSpec(CURVE));
            return generator.generateKeyPair();
        } catch (GeneralSecurityException e) {
            throw unavailable(e);
        }
    }

    /**
     * Derives a key pair from a seed (FIPS 186-5, A.2.1). The result does not depend on the JDK.
     *
     * @param seed a uniformly random secret of length {@link #SCALAR_SEED_BYTES}
     */
    static KeyPair derive(byte[] seed) {
        if (seed.length != SCALAR_SEED_BYTES) {
            throw new IllegalArgumentException("invalid seed length " + seed.length);
        }
        BigInteger scalar =
                new BigInteger(1, seed).mod(order().subtract(BigInteger.ONE)).add(BigInteger.ONE);
        try {
            PrivateKey privateKey = privateKey(scalar);
            return new KeyPair(publicKeyOf(privateKey), privateKey);
        } catch (GeneralSecurityException e) {
            throw unavailable(e);
        }
    }

    /**
     * Computes the public key from a private key, for which the JDK has no direct API.
     *
     * <p>An ECDH agreement with the curve's generator point yields the public key's x coordinate, in constant time.
     * That leaves two candidates for y, and a test signature shows which is right.
     */
    private static PublicKey publicKeyOf(PrivateKey privateKey) throws GeneralSecurityException {
        KeyAgreement agreement = KeyAgreement.getInstance("ECDH");
        agreement.init(privateKey);
        agreement.doPhase(publicKey(PARAMETERS.getGenerator()), true);
        BigInteger x = new BigInteger(1, agreement.generateSecret());
        // Solve the curve equation for y. Because PRIME mod 4 is 3, raising to the power (PRIME + 1) / 4 gives a square
        // root (SP 800-186, B.1).
        BigInteger y = curve(x).modPow(PRIME.add(BigInteger.ONE).shiftRight(2), PRIME);
        PublicKey candidate = publicKey(new ECPoint(x, y));
        return belongTogether(privateKey, candidate) ? candidate : publicKey(new ECPoint(x, PRIME.subtract(y)));
    }

    /** Returns whether the two keys form a pair, by signing and verifying a sample message. */
    static boolean belongTogether(PrivateKey privateKey, PublicKey publicKey) {
        byte[] sample = "scrimp-lb".getBytes(StandardCharsets.US_ASCII);
        return verifies(publicKey, sample, sign(privateKey, sample));
    }

    /**
     * Returns whether the signature is valid.
     *
     * @param signature an untrusted signature in the format of {@link #sign}
     */
    static boolean verifies(PublicKey key, byte[] message, byte[] signature) {
        try {
            Signature verifier = Signature.getInstance(ECDSA);
            verifier.initVerify(key);
            verifier.update(message);
            return verifier.verify(signature);
        } catch (GeneralSecurityException e) {
            return false;
        }
    }

    /** Signs a message and returns the DER-encoded ECDSA-Sig-Value (RFC 3279, 2.2.3). */
    public static byte[] sign(PrivateKey key, byte[] message) {
        try {
            Signature signer = Signature.getInstance(ECDSA);
            signer.initSign(key);
            signer.update(message);
            return signer.sign();
        } catch (GeneralSecurityException e) {
            throw unavailable(e);
        }
    }

    /**
     * Decodes a private key from a big-endian number of {@link #SCALAR_BYTES} bytes.
     *
     * @throws InvalidKeySpecException if the number is zero or not below the order of the curve
     */
    static PrivateKey privateKey(byte[] scalar) throws InvalidKeySpecException {
        return privateKey(new BigInteger(1, scalar));
    }

    private static PrivateKey privateKey(BigInteger scalar) throws InvalidKeySpecException {
        if (scalar.signum() <= 0 || scalar.compareTo(order()) >= 0) {
            throw new InvalidKeySpecException("the scalar is out of range");
        }
        return keyFactory().generatePrivate(new ECPrivateKeySpec(scalar, PARAMETERS));
    }

    /** The inverse of {@link #privateKey(byte[])}. */
    static byte[] scalar(PrivateKey key) {
        return BigIntegers.asUnsignedByteArray(SCALAR_BYTES, ((ECPrivateKey) key).getS());
    }

    /**
     * Decodes a public key from {@link #POINT_BYTES} bytes: the x coordinate followed by the y coordinate.
     *
     * @throws InvalidKeySpecException if the point is not on the curve
     */
    static PublicKey publicKey(byte[] point) throws InvalidKeySpecException {
        return publicKey(new ECPoint(
                new BigInteger(1, Arrays.copyOf(point, SCALAR_BYTES)),
                new BigInteger(1, Arrays.copyOfRange(point, SCALAR_BYTES, POINT_BYTES))));
    }

    private static PublicKey publicKey(ECPoint point) throws InvalidKeySpecException {
        BigInteger x = point.getAffineX();
        BigInteger y = point.getAffineY();
        // Check that the point is on the curve (SP 800-56A, 5.6.2.3.3). The standard's check of the point's order is
        // unnecessary, because P-256 has cofactor 1.
        if (x.compareTo(PRIME) >= 0
                || y.compareTo(PRIME) >= 0
                || !y.multiply(y).mod(PRIME).equals(curve(x))) {
            throw new InvalidKeySpecException("the point is not on the curve");
        }
        return keyFactory().generatePublic(new ECPublicKeySpec(point, PARAMETERS));
    }

    /** Encodes a public key as its x and y coordinates. The key must pass {@link #isKey}. */
    static byte[] point(PublicKey key) {
        byte[] info = key.getEncoded();
        return Arrays.copyOfRange(info, INFO_PREFIX.length, info.length);
    }

    /** Returns whether a key is encoded as an uncompressed P-256 point. */
    static boolean isKey(PublicKey key) {
        byte[] info = key.getEncoded();
        return info != null
                && info.length == INFO_PREFIX.length + POINT_BYTES
                && Arrays.equals(info, 0, INFO_PREFIX.length, INFO_PREFIX, 0, INFO_PREFIX.length);
    }

    /** Returns the SHA-256 hash of the key's SubjectPublicKeyInfo. */
    static byte[] fingerprint(PublicKey key) {
        return Sha256.hash(key.getEncoded());
    }

    /** Evaluates the right-hand side of the curve equation y² = x³ + ax + b (mod p). */
    private static BigInteger curve(BigInteger x) {
        return x.multiply(x)
                .add(PARAMETERS.getCurve().getA())
                .multiply(x)
                .add(PARAMETERS.getCurve().getB())
                .mod(PRIME);
    }

    private static BigInteger order() {
        return PARAMETERS.getOrder();
    }

    private static ECParameterSpec parameters() {
        try {
            AlgorithmParameters parameters = AlgorithmParameters.getInstance("EC");
            parameters.init(new ECGenParameterSpec(CURVE));
            return parameters.getParameterSpec(ECParameterSpec.class);
        } catch (GeneralSecurityException e) {
            throw unavailable(e);
        }
    }

    private static KeyFactory keyFactory() {
        try {
            return KeyFactory.getInstance("EC");
        } catch (GeneralSecurityException e) {
            throw unavailable(e);
        }
    }

    private static IllegalStateException unavailable(GeneralSecurityException e) {
        return new IllegalStateException("this JDK does not support P-256 with SHA-256 (jdk.crypto.ec)", e);
    }
}
