package io.scrimplb.app.acme.order;

import io.scrimplb.app.core.certificates.CertificateChains;
import io.scrimplb.app.core.certificates.CertificateNames;
import io.scrimplb.app.core.certificates.JdkCrypto;
import io.scrimplb.app.core.certificates.Pem;
import io.scrimplb.app.core.certificates.PemException;
import io.scrimplb.app.core.certificates.PrivateKeys;
import io.scrimplb.proxy.spec.CertificateSpec;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.CertificateEncodingException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Arrays;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A certificate that an authority signed for one host, with its key. Immutable. {@link #toString} does not show the
 * key.
 */
final class IssuedCertificate {
    /**
     * The greater of two certificates for a host is used: the one that was signed later, even if its lifetime is
     * shorter. If both begin in the same second, the one that expires later wins, then the one with the greater
     * fingerprint. So all load balancers choose the same one without asking each other.
     */
    static final Comparator<IssuedCertificate> BETTER = Comparator.comparing(IssuedCertificate::notBefore)
            .thenComparing(IssuedCertificate::notAfter)
            .thenComparing(certificate -> certificate.fingerprint, Arrays::compareUnsigned);

    /** Bytes of a fingerprint in a short name; enough to tell the certificates of one cluster apart. */
    static final int SHORT_BYTES = 8;

    /** Certificates of one chain; authorities send two to four. */
    private static final int MAX_CHAIN = 10;

    private final String host;
    private final List<X509Certificate> chain;
    private final PrivateKey key;
    private final byte[] fingerprint;
    private final String shortName;

    private IssuedCertificate(String host, List<X509Certificate> chain, PrivateKey key) {
        this.host = host;
        this.chain = List.copyOf(chain);
        this.key = key;
        try {
            // Computed once because it is needed often.
            this.fingerprint = JdkCrypto.sha256(chain.get(0).getEncoded());
        } catch (CertificateEncodingException e) {
            throw new IllegalStateException("cannot encode a parsed certificate", e);
        }
        this.shortName =
                Base64.getUrlEncoder().withoutPadding().encodeToString(Arrays.copyOf(fingerprint, SHORT_BYTES));
    }

    /**
     * Reads the form that is kept on disk and sent to other load balancers: the key, then the chain.
     *
     * @throws GeneralSecurityException if the certificate is not for this host, or the key does not belong to it
     */
    static IssuedCertificate read(String host, String pem) throws GeneralSecurityException {
        byte[] text = pem.getBytes(StandardCharsets.ISO_8859_1);
        try {
            return checked(host, CertificateChains.read(text), PrivateKeys.read(text));
        } catch (PemException e) {
            throw new GeneralSecurityException("it " + e.getMessage(), e);
        }
    }

    /** @throws GeneralSecurityException if the certificate is not for this host, or the key does not belong to it */
    static IssuedCertificate checked(String host, List<X509Certificate> chain, PrivateKey key)
            throws GeneralSecurityException {
        if (chain.isEmpty() || chain.size() > MAX_CHAIN) {
            throw new GeneralSecurityException("its chain has " + chain.size() + " certificates");
        }
        X509Certificate leaf = chain.get(0);
        if (!CertificateNames.hosts(leaf).contains(host)) {
            throw new GeneralSecurityException("it is not for " + host);
        }
        if (!PrivateKeys.belongTogether(key, leaf.getPublicKey())) {
            throw new GeneralSecurityException("the private key does not match it");
        }
        if (!leaf.getNotAfter().after(leaf.getNotBefore())) {
            throw new GeneralSecurityException("its expiry date is before its start date");
        }
        return new IssuedCertificate(host, chain, key);
    }

    /** In lower case; {@code *.example.com} for a wildcard. */
    String host() {
        return host;
    }

    PrivateKey key() {
        return key;
    }

    String pem() {
        return Pem.of(key) + Pem.of(chain);
    }

    X509Certificate leaf() {
        return chain.get(0);
    }

    Instant notBefore() {
        return leaf().getNotBefore().toInstant();
    }

    Instant notAfter() {
        return leaf().getNotAfter().toInstant();
    }

    /** Identifies the certificate among load balancers: the beginning of the SHA-256 of the host's certificate. */
    String shortName() {
        return shortName;
    }

    /** A number from 0 to below 1, the same on all load balancers, to spread renewals. */
    double chance() {
        return new BigInteger(1, Arrays.copyOfRange(fingerprint, SHORT_BYTES, SHORT_BYTES + 4)).doubleValue()
                / (1L << 32);
    }

    CertificateSpec spec() {
        return new CertificateSpec(host, chain, key);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof IssuedCertificate that && host.equals(that.host) && chain.equals(that.chain);
    }

    @Override
    public int hashCode() {
        return chain.get(0).hashCode();
    }

    @Override
    public String toString() {
        return "IssuedCertificate[" + host + " until " + notAfter() + "]";
    }
}
