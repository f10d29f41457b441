package io.scrimplb.proxy.tls;

import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECKey;
import java.security.interfaces.EdECKey;
import java.security.interfaces.RSAPublicKey;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.security.auth.x500.X500Principal;

/**
 * Validates client certificates against an application's trusted CAs. Thread-safe.
 *
 * <p>Validation runs on the event loop, so a client must not be able to make it slow by sending many certificates or an
 * expensive key. This class therefore builds the certification path itself. It checks only a few signatures, using only
 * keys that it has already traced to a trusted CA. The finished path is passed to the JDK for full validation (RFC
 * 5280, 6).
 */
public final class ClientTrust {
    /**
     * Maximum number of trusted CA certificates with the same subject name. A CA has several certificates while it
     * changes its key. Each extra certificate may cost one more signature check per client.
     */
    private static final int MAX_OF_ONE_NAME = 3;

    /**
     * Limits on RSA keys, because verification with a larger key or exponent can be a hundred times slower. BoringSSL
     * has the same exponent limit.
     */
    private static final int MAX_RSA_BITS = 8192;

    private static final int MAX_EXPONENT_BITS = 33;

    private final Set<X509Certificate> listed;
    private final Map<X500Principal, List<X509Certificate>> signers = new HashMap<>();

    /** @throws IllegalArgumentException if there is no authority, or one cannot be used */
    public ClientTrust(List<X509Certificate> authorities) {
        if (authorities.isEmpty()) {
            throw new IllegalArgumentException("client certificates need at least one CA");
        }
        listed = Set.copyOf(authorities);
        for (X509Certificate signer :
                listed.stream().filter(ClientTrust::isAuthority).toList()) {
            List<X509Certificate> named =
                    signers.computeIfAbsent(signer.getSubjectX500Principal(), first -> new ArrayList<>(1));
            named.add(signer);
            if (named.size() > MAX_OF_ONE_NAME) {
                throw new IllegalArgumentException(
                        "more than " + MAX_OF_ONE_NAME + " client CAs have the same name; remove the old ones");
            }
            if (!isUsual(signer.getPublicKey())) {
                throw new IllegalArgumentException(
                        "a client CA has an unsupported key; use EC, EdDSA, or RSA with up to " + MAX_RSA_BITS
                                + " bits and the exponent 65537");
            }
        }
    }

    /**
     * Returns whether a certificate belongs to a CA. X.509 version 1 has no CA flag. Unlike the JDK, we treat such a
     * certificate as a CA only if it is self-issued.
     */
    private static boolean isAuthority(X509Certificate certificate) {
        return certificate.getBasicConstraints() >= 0
                || (certificate.getVersion() < 3
                        && certificate.getSubjectX500Principal().equals(certificate.getIssuerX500Principal()));
    }

    private static boolean isUsual(PublicKey key) {
        return key instanceof RSAPublicKey rsa
                ? rsa.getModulus().bitLength() <= MAX_RSA_BITS
                        && rsa.getPublicExponent().bitLength() <= MAX_EXPONENT_BITS
                : key instanceof ECKey || key instanceof EdECKey;
    }

    /**
     * Validates a client's certificate chain.
     *
     * @param chain the client's certificate, followed by any intermediates in any order
     * @return the chain's expiry time in epoch milliseconds, or 0 if the chain is invalid
     */
    long acceptsUntil(X509Certificate[] chain) {
        try {
            List<X509Certificate> path = new ArrayList<>(List.of(chain[0]));
            X509Certificate anchor = listed.contains(chain[0]) ? chain[0] : complete(path, chain);
            EndpointTrust.of(List.of(anchor))
                    .checkClientTrusted(
                            path.toArray(X509Certificate[]::new),
                            chain[0].getPublicKey().getAlgorithm());
            return path.stream()
                    .mapToLong(
                            certificate -> certificate.getNotAfter().toInstant().toEpochMilli())
                    .min()
                    .orElseThrow();
        } catch (GeneralSecurityException | RuntimeException refused) {
            return 0;
        }
    }

    /**
     * Builds the certification path from a client's certificate to a trusted CA, and returns the CA. An attacker could
     * send a key that makes signature checks very slow. The checks therefore start at the CA, so that a key is used
     * only after its own certificate has been verified.
     *
     * @param path initially holds only the client's certificate; this method appends the intermediates
     * @param chain the certificates that the client sent
     */
    private X509Certificate complete(List<X509Certificate> path, X509Certificate[] chain) throws CertificateException {
        X509Certificate top = chain[0];
        while (!signers.containsKey(top.getIssuerX500Principal())) {
            top = issuer(top, path, chain);
            path.add(top);
        }
        for (X509Certificate authority : signers.getOrDefault(top.getIssuerX500Principal(), List.of())) {
            X509Certificate signer = authority;
            int next = path.size() - 1;
            while (next >= 0 && hasSigned(signer, path.get(next))) {
                signer = path.get(next--);
            }
            if (next < 0) {
                return authority;
            }
        }
        throw new CertificateException("a signature is invalid");
    }

    private static X509Certificate issuer(X509Certificate subject, List<X509Certificate> path, X509Certificate[] chain)
            throws CertificateException {
        for (X509Certificate certificate : chain) {
            if (certificate.getSubjectX500Principal().equals(subject.getIssuerX500Principal())
                    && !path.contains(certificate)) {
                return certificate;
            }
        }
        throw new CertificateException("an issuer is missing");
    }

    private static boolean hasSigned(X509Certificate signer, X509Certificate signed) {
        if (!isAuthority(signer) || !isUsual(signer.getPublicKey())) {
            return false;
        }
        try {
            signed.verify(signer.getPublicKey());
            return true;
        } catch (GeneralSecurityException wrong) {
            return false;
        }
    }
}
