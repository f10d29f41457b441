package io.scrimplb.app.platform.certificates;

import java.io.IOException;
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
import java.util.List;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1Primitive;
import org.bouncycastle.asn1.DERNull;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;
import org.bouncycastle.util.io.pem.PemHeader;
import org.bouncycastle.util.io.pem.PemObject;

/**
 * Reads RSA and elliptic curve private keys from PEM files. The JDK reads only PKCS#8 (RFC 5958), so keys in SEC1 (RFC
 * 5915) and PKCS#1 (RFC 8017, A.1.2) format are converted first. Stateless.
 */
public final class PrivateKeys {
    private static final String UNUSABLE =
            "contains an unusable private key: the key is damaged or of an unsupported type; use RSA or EC (P-256, P-384 or P-521)";
    /** The curves for which TLS 1.3 has signatures (RFC 8446, 4.2.3). */
    private static final List<String> CURVES = List.of("secp256r1", "secp384r1", "secp521r1");

    private static final byte[] SAMPLE = "scrimp-lb".getBytes(StandardCharsets.US_ASCII);

    private PrivateKeys() {}

    /**
     * Returns the private key from a PEM file. The file must contain exactly one key and may also contain certificates.
     */
    public static PrivateKey read(byte[] file) throws PemException {
        PrivateKey found = null;
        List<PemObject> blocks = Pem.blocks(file);
        for (PemObject block : blocks) {
            if (!block.getType().endsWith("PRIVATE KEY")) {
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

    private static PrivateKey key(PemObject block, List<PemObject> blocks) throws PemException {
        // In the older formats, headers describe the encryption (RFC 1421, 4.6.1.1).
        List<?> headers = block.getHeaders();
        if (block.getType().equals("ENCRYPTED PRIVATE KEY")
                || headers.stream()
                        .anyMatch(header -> ((PemHeader) header).getValue().contains("ENCRYPTED"))) {
            throw new PemException(
                    "is encrypted, and this program cannot ask for the pass phrase; decrypt the key with 'openssl pkey -in ENCRYPTED -out PLAIN', and make the result readable only by this"
                            + " service");
        }
        try {
            return switch (block.getType()) {
                case "PRIVATE KEY" -> pkcs8(block.getContent());
                case "RSA PRIVATE KEY" -> pkcs8(fromPkcs1(block).getEncoded());
                case "EC PRIVATE KEY" -> pkcs8(fromSec1(block, blocks).getEncoded());
                default ->
                    throw new PemException("contains a " + block.getType() + "; only RSA and EC keys are supported");
            };
        } catch (IOException | RuntimeException damaged) {
            throw new PemException(UNUSABLE);
        }
    }

    private static PrivateKeyInfo fromPkcs1(PemObject block) throws IOException {
        return new PrivateKeyInfo(
                new AlgorithmIdentifier(PKCSObjectIdentifiers.rsaEncryption, DERNull.INSTANCE),
                ASN1Primitive.fromByteArray(block.getContent()));
    }

    /** The curve is named in the key itself (RFC 5915, 3), or in a block that OpenSSL writes before the key. */
    private static PrivateKeyInfo fromSec1(PemObject block, List<PemObject> blocks) throws IOException {
        var key = org.bouncycastle.asn1.sec.ECPrivateKey.getInstance(block.getContent());
        ASN1Encodable curve = key.getParametersObject();
        for (PemObject other : blocks) {
            if (curve == null && other.getType().equals("EC PARAMETERS")) {
                curve = ASN1Primitive.fromByteArray(other.getContent());
            }
        }
        return new PrivateKeyInfo(new AlgorithmIdentifier(X9ObjectIdentifiers.id_ecPublicKey, curve), key);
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
        throw new PemException(UNUSABLE);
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
}
