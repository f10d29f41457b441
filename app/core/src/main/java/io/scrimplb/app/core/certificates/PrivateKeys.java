package io.scrimplb.app.core.certificates;

import io.scrimplb.membership.trust.DerWriter;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.interfaces.ECPrivateKey;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.ECParameterSpec;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Reads RSA and elliptic curve private keys from PEM files. The JDK reads only PKCS#8 (RFC 5958), so keys in SEC1 (RFC
 * 5915) and PKCS#1 (RFC 8017, A.1.2) format are converted first. Stateless.
 */
public final class PrivateKeys {
    private static final String RSA_ENCRYPTION = "1.2.840.113549.1.1.1";
    private static final String EC_PUBLIC_KEY = "1.2.840.10045.2.1";
    /** The curves for which TLS 1.3 has signatures (RFC 8446, 4.2.3). */
    private static final List<String> CURVES = List.of("secp256r1", "secp384r1", "secp521r1");

    private static final byte[] SAMPLE = "scrimp-lb".getBytes(StandardCharsets.US_ASCII);

    private PrivateKeys() {}

    /**
     * Returns the private key from a PEM file. The file must contain exactly one key and may also contain certificates.
     */
    public static PrivateKey read(byte[] file) throws PemException {
        PrivateKey found = null;
        List<Pem.Block> blocks = Pem.blocks(file);
        for (Pem.Block block : blocks) {
            if (!block.label().endsWith("PRIVATE KEY")) {
                continue;
            }
            if (found != null) {
                throw new PemException("contains more than one private key");
            }
            found = key(block, blocks);
        }
        if (found == null) {
            throw new PemException(
                    blocks.isEmpty()
                            ? "is not a PEM file: it has no line -----BEGIN PRIVATE KEY-----"
                            : "contains no private key");
        }
        return found;
    }

    private static PrivateKey key(Pem.Block block, List<Pem.Block> blocks) throws PemException {
        if (block.encrypted()) {
            throw new PemException(
                    "is encrypted, and this program cannot ask for the pass phrase; decrypt the key with 'openssl pkey -in ENCRYPTED -out PLAIN', and make the result readable only by this"
                            + " service");
        }
        return switch (block.label()) {
            case "PRIVATE KEY" -> pkcs8(block.der());
            case "RSA PRIVATE KEY" ->
                pkcs8(wrapped(
                        DerWriter.bytesOf(writer -> writer.sequence(
                                algorithm -> algorithm.oid(RSA_ENCRYPTION).value(5, new byte[0]))),
                        block.der()));
            case "EC PRIVATE KEY" ->
                pkcs8(wrapped(
                        DerWriter.bytesOf(writer -> writer.sequence(
                                algorithm -> algorithm.oid(EC_PUBLIC_KEY).encoded(curve(block, blocks)))),
                        block.der()));
            default -> throw new PemException("contains a " + block.label() + "; only RSA and EC keys are supported");
        };
    }

    /** Puts a key into a PrivateKeyInfo (RFC 5958, 2). */
    private static byte[] wrapped(byte[] algorithm, byte[] key) {
        return DerWriter.bytesOf(writer -> writer.sequence(
                info -> info.integer(BigInteger.ZERO).encoded(algorithm).octetString(key)));
    }

    /**
     * Returns the encoded curve from the key itself (RFC 5915, 3) or from the parameters block that OpenSSL writes
     * before the key. Returns an empty array if neither specifies a curve.
     */
    private static byte[] curve(Pem.Block key, List<Pem.Block> blocks) {
        DerReader fields = new DerReader(new DerReader(key.der())
                .next()
                .filter(value -> value.tag() == DerReader.SEQUENCE)
                .map(DerReader.Value::content)
                .orElse(new byte[0]));
        for (Optional<DerReader.Value> field = fields.next(); field.isPresent(); field = fields.next()) {
            if (field.get().tag() == DerReader.EXPLICIT_0) {
                return field.get().content();
            }
        }
        return blocks.stream()
                .filter(block -> block.label().equals("EC PARAMETERS"))
                .map(Pem.Block::der)
                .findFirst()
                .orElse(new byte[0]);
    }

    private static PrivateKey pkcs8(byte[] der) throws PemException {
        PKCS8EncodedKeySpec spec = new PKCS8EncodedKeySpec(der);
        for (String algorithm : List.of("RSA", "EC")) {
            try {
                PrivateKey read = KeyFactory.getInstance(algorithm).generatePrivate(spec);
                if (!(read instanceof ECPrivateKey curved) || hasTlsCurve(curved)) {
                    return read;
                }
            } catch (InvalidKeySpecException other) {
                // Try the next algorithm.
            } catch (GeneralSecurityException e) {
                throw new IllegalStateException("this JDK does not support " + algorithm + " keys", e);
            }
        }
        throw new PemException(
                "contains an unusable private key: the key is damaged or of an unsupported type; use RSA or EC (P-256, P-384 or P-521)");
    }

    private static boolean hasTlsCurve(ECPrivateKey key) throws GeneralSecurityException {
        for (String curve : CURVES) {
            AlgorithmParameters parameters = AlgorithmParameters.getInstance("EC");
            parameters.init(new ECGenParameterSpec(curve));
            if (parameters
                    .getParameterSpec(ECParameterSpec.class)
                    .getCurve()
                    .equals(key.getParams().getCurve())) {
                return true;
            }
        }
        return false;
    }

    /** Returns whether the two keys form a pair, by signing and verifying a sample message. */
    public static boolean belongTogether(PrivateKey privateKey, PublicKey publicKey) {
        if (!privateKey.getAlgorithm().equals(publicKey.getAlgorithm())) {
            return false;
        }
        try {
            Signature signature = Signature.getInstance(
                    privateKey.getAlgorithm().equals("RSA") ? "SHA256withRSA" : "SHA256withECDSA");
            signature.initSign(privateKey);
            signature.update(SAMPLE);
            byte[] signed = signature.sign();
            signature.initVerify(publicKey);
            signature.update(SAMPLE);
            return signature.verify(signed);
        } catch (GeneralSecurityException e) {
            return false;
        }
    }

    /** A minimal sequential DER (ITU-T X.690) reader, sufficient to find the curve of a key. */
    private static final class DerReader {
        static final int SEQUENCE = 0x30;
        static final int EXPLICIT_0 = 0xa0;

        private final byte[] der;
        private int at;

        DerReader(byte[] der) {
            this.der = der;
        }

        record Value(int tag, byte[] content) {}

        /** Returns the next value, or empty if the input is exhausted or malformed. */
        Optional<Value> next() {
            if (der.length - at < 2) {
                return Optional.empty();
            }
            int tag = der[at] & 0xff;
            int length = der[at + 1] & 0xff;
            at += 2;
            if (length > 0x80) {
                // In the long form, the low bits give the number of length bytes (X.690, 8.1.3.5). Three bytes are
                // enough for any key file.

                int bytes = length & 0x7f;
                if (bytes > 3 || der.length - at < bytes) {
                    return Optional.empty();
                }
                length = 0;
                for (int i = 0; i < bytes; i++) {
                    length = length << 8 | der[at++] & 0xff;
                }
            } else if (length == 0x80) {
                return Optional.empty();
            }
            if (length > der.length - at) {
                return Optional.empty();
            }
            at += length;
            return Optional.of(new Value(tag, Arrays.copyOfRange(der, at - length, at)));
        }
    }
}
