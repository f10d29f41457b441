package io.scrimplb.membership.trust;

import io.scrimplb.membership.CredentialRef;
import io.scrimplb.membership.trust.GrantExtension.Kind;
import io.scrimplb.membership.trust.TrustException.Reason;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.security.cert.Certificate;
import java.security.cert.CertificateEncodingException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;

/**
 * Verifies certificate chains. A member's certificate must be signed by either a trusted authority or a join token. In
 * the second case, the chain also contains the token's certificate, which must be signed by a trusted authority.
 *
 * <p>Host names and validity dates are ignored. Token expiry is checked separately by {@link Grant#mayJoin}. Immutable.
 *
 * @param trusted the trusted authorities
 */
record ChainVerifier(List<ClusterAuthority> trusted) {
    private static final int MAX_CHAIN = 2;
    /** Limits the names and standard extensions, which take many times their size once the JDK has parsed them. */
    private static final int MAX_BYTES_WITHOUT_GRANT = 512;
    /** X.509 version 3, as reported by the JDK. */
    private static final int VERSION = 3;

    ChainVerifier {
        trusted = List.copyOf(trusted);
    }

    /**
     * Verifies a chain and returns its owner's identity. The TLS handshake must separately prove possession of the leaf
     * certificate's key.
     *
     * @param chain the untrusted chain, leaf first
     * @throws TrustException if the chain is invalid
     */
    VerifiedMember verify(X509Certificate @Nullable [] chain) throws TrustException {
        if (chain == null || chain.length == 0) {
            throw malformed("the peer presented no certificate");
        }
        // Check the format first, because verifying signatures is expensive.
        checkForm(chain);
        X509Certificate member = chain[0];
        X509Certificate top = chain[chain.length - 1];
        ClusterAuthority authority = authorityOf(top);
        checkSignature(top, authority.key());
        boolean byToken = chain.length == MAX_CHAIN;
        GrantExtension extension = extensionOf(top, byToken ? Kind.TOKEN : Kind.MEMBER);
        if (byToken) {
            checkUnderToken(member, top);
        }
        return proof(member, top, extension, authority);
    }

    /** Verifies the peer's chain from a completed handshake and returns the peer's identity. */
    VerifiedMember verify(SSLSession session) throws TrustException {
        return verify(chainOf(session));
    }

    static X509Certificate[] chainOf(SSLSession session) throws TrustException {
        try {
            Certificate[] shown = session.getPeerCertificates();
            return Arrays.copyOf(shown, shown.length, X509Certificate[].class);
        } catch (SSLPeerUnverifiedException e) {
            throw malformed("the peer presented no certificate");
        } catch (ArrayStoreException e) {
            throw malformed("its certificate is not X.509");
        }
    }

    /**
     * Verifies a join token's certificate and returns the token holder's identity.
     *
     * @param certificate the untrusted certificate
     */
    VerifiedMember verifyToken(X509Certificate certificate) throws TrustException {
        checkForm(certificate);
        ClusterAuthority authority = authorityOf(certificate);
        checkSignature(certificate, authority.key());
        return proof(certificate, certificate, extensionOf(certificate, Kind.TOKEN), authority);
    }

    private static VerifiedMember proof(
            X509Certificate member, X509Certificate top, GrantExtension extension, ClusterAuthority authority) {
        String credential = extension.credential().isEmpty() ? keyId(top.getPublicKey()) : extension.credential();
        return new VerifiedMember(
                memberId(member.getPublicKey()),
                member.getPublicKey(),
                extension.grant(),
                new CredentialRef(credential, authority.fingerprint()));
    }

    /** Derives a credential ID from a public key. It is the first 128 bits of the key's fingerprint, in hexadecimal. */
    static String keyId(PublicKey key) {
        return memberId(key).toString().replace("-", "");
    }

    static UUID memberId(PublicKey key) {
        ByteBuffer hash = ByteBuffer.wrap(P256.fingerprint(key));
        return new UUID(hash.getLong(), hash.getLong());
    }

    private static GrantExtension extensionOf(X509Certificate certificate, Kind wanted) throws TrustException {
        Optional<GrantExtension> extension = GrantExtension.of(certificate);
        if (extension.isEmpty() || extension.get().kind() != wanted) {
            throw otherPurpose();
        }
        return extension.get();
    }

    /**
     * Verifies a member certificate that was signed with a join token's key. Permissions in this certificate are
     * ignored, because the token holder could forge them. The real permissions are in the token's certificate.
     */
    private static void checkUnderToken(X509Certificate member, X509Certificate token) throws TrustException {
        if (!member.getIssuerX500Principal().equals(token.getSubjectX500Principal())) {
            throw malformed("its certificate does not match its token");
        }
        checkSignature(member, token.getPublicKey());
        Optional<GrantExtension> extension = GrantExtension.of(member);
        if (extension.isPresent() && extension.get().kind() != Kind.MEMBER) {
            throw otherPurpose();
        }
    }

    static void checkForm(X509Certificate[] chain) throws TrustException {
        if (chain.length > MAX_CHAIN) {
            throw malformed("the peer presented " + chain.length + " certificates, but the limit is " + MAX_CHAIN);
        }
        for (X509Certificate certificate : chain) {
            checkForm(certificate);
        }
    }

    static void checkForm(X509Certificate certificate) throws TrustException {
        try {
            if (certificate.getEncoded().length > GrantExtension.MAX_CERTIFICATE_BYTES) {
                throw malformed("its certificate has more than " + GrantExtension.MAX_CERTIFICATE_BYTES + " bytes");
            }
            byte[] grant = certificate.getExtensionValue(GrantExtension.OID);
            if (certificate.getEncoded().length - (grant == null ? 0 : grant.length) > MAX_BYTES_WITHOUT_GRANT) {
                throw malformed("its certificate was not issued by a Scrimp LB cluster");
            }
        } catch (CertificateEncodingException e) {
            throw malformed("its certificate cannot be read");
        }
        if (certificate.getVersion() != VERSION
                || !CertificateWriter.ECDSA_SHA256.equals(certificate.getSigAlgOID())
                || !P256.isKey(certificate.getPublicKey())) {
            throw malformed("its certificate was not issued by a Scrimp LB cluster");
        }
    }

    private ClusterAuthority authorityOf(X509Certificate top) throws TrustException {
        X500Principal name = top.getIssuerX500Principal();
        for (ClusterAuthority authority : trusted) {
            if (authority.name().equals(name)) {
                return authority;
            }
        }
        if (!ClusterAuthority.isName(name) || top.getExtensionValue(GrantExtension.OID) == null) {
            throw malformed("its certificate was not issued by a Scrimp LB cluster");
        }
        throw new TrustException(
                Reason.OTHER_SECRET,
                "its certificate was issued with another cluster-secret (" + name.getName() + "; ours is "
                        + trusted.get(0).name().getName() + ")");
    }

    private static void checkSignature(X509Certificate certificate, PublicKey signer) throws TrustException {
        try {
            certificate.verify(signer);
        } catch (GeneralSecurityException | RuntimeException e) {
            // Also catch RuntimeException, which the JDK may throw for a malformed certificate.
            throw malformed("the signature of its certificate is invalid");
        }
    }

    private static TrustException otherPurpose() {
        return malformed("its certificate was issued for another purpose");
    }

    private static TrustException malformed(String message) {
        return new TrustException(Reason.MALFORMED, message);
    }
}
