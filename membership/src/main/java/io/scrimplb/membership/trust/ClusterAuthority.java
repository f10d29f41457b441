package io.scrimplb.membership.trust;

import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.util.HexFormat;
import java.util.regex.Pattern;
import javax.security.auth.x500.X500Principal;

/**
 * The public part of a cluster's certificate authority (CA).
 *
 * @param key the CA's P-256 public key
 * @param fingerprint the first 16 hexadecimal digits of the SHA-256 hash of the key's SubjectPublicKeyInfo. It
 *     identifies the CA, but must not be used for authentication
 * @param name the issuer name in the CA's certificates, which is {@code CN=} followed by the fingerprint
 * @param anchor the key wrapped in an unsigned certificate (RFC 9925), for JDK methods that require a certificate
 */
record ClusterAuthority(PublicKey key, String fingerprint, X500Principal name, X509Certificate anchor) {
    private static final int FINGERPRINT_BYTES = 8;
    private static final int HINT_CHARS = 4;
    private static final Pattern NAME = Pattern.compile("CN=[0-9a-f]{" + 2 * FINGERPRINT_BYTES + "}");

    static ClusterAuthority of(PublicKey key) {
        String fingerprint = shortFingerprint(key);
        X500Principal name = CertificateWriter.name(fingerprint);
        return new ClusterAuthority(key, fingerprint, name, CertificateWriter.unsigned(name, key));
    }

    /**
     * Returns a short prefix of the fingerprint. It is enough to distinguish a few CAs and is safe to send in clear
     * text.
     */
    String hint() {
        return fingerprint.substring(0, HINT_CHARS);
    }

    static String shortFingerprint(PublicKey key) {
        return HexFormat.of().formatHex(P256.fingerprint(key), 0, FINGERPRINT_BYTES);
    }

    /** Returns whether the name has the format of a cluster CA's name. */
    static boolean isName(X500Principal name) {
        return NAME.matcher(name.getName()).matches();
    }
}
