package io.scrimplb.app.acme.order;

import io.scrimplb.app.platform.certificates.CertificateChains;
import io.scrimplb.app.platform.certificates.CertificateNames;
import io.scrimplb.app.platform.certificates.Pem;
import io.scrimplb.app.platform.certificates.PemException;
import io.scrimplb.app.platform.certificates.PrivateKeys;
import io.scrimplb.io.Sha256;
import io.scrimplb.membership.trust.CertificateWriter;
import io.scrimplb.proxy.spec.CertificateSpec;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Arrays;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A certificate that the CA has issued for one host, together with its key. Immutable. {@link #toString} omits the key.
 */
final class IssuedCertificate {
    /**
     * Ranks the certificates for a host, so that all load balancers independently choose the same one. The most
     * recently issued certificate ranks highest. Ties are broken by later expiry and then by fingerprint.
     */
    static final Comparator<IssuedCertificate> BETTER = Comparator.comparing(IssuedCertificate::notBefore)
            .thenComparing(IssuedCertificate::notAfter)
            .thenComparing(certificate -> certificate.fingerprint, Arrays::compareUnsigned);

    /**
     * Number of leading fingerprint bytes that load balancers use as a certificate's ID. This is enough to distinguish
     * the certificates of one cluster.
     */
    static final int SHORT_BYTES = 8;

    /** Maximum chain length. CAs typically send two to four certificates. */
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
        this.fingerprint = Sha256.hash(CertificateWriter.der(chain.get(0)));
        this.shortName =
                Base64.getUrlEncoder().withoutPadding().encodeToString(Arrays.copyOf(fingerprint, SHORT_BYTES));
    }

    /**
     * Parses PEM text that contains the private key followed by the certificate chain. This format is used on disk and
     * between load balancers.
     *
     * @throws GeneralSecurityException if the certificate is not for this host, or the key does not match the
     *     certificate
     */
    static IssuedCertificate read(String host, String pem) throws GeneralSecurityException {
        byte[] text = pem.getBytes(StandardCharsets.ISO_8859_1);
        try {
            return checked(host, CertificateChains.read(text), PrivateKeys.read(text));
        } catch (PemException e) {
            throw new GeneralSecurityException("it " + e.getMessage(), e);
        }
    }

    /** @throws GeneralSecurityException if the certificate does not match the host or the private key */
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
            throw new GeneralSecurityException("the private key does not match the certificate");
        }
        if (!leaf.getNotAfter().after(leaf.getNotBefore())) {
            throw new GeneralSecurityException("its expiry date is before its start date");
        }
        return new IssuedCertificate(host, chain, key);
    }

    /** Returns the lower-case host name, such as {@code *.example.com} for a wildcard. */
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

    /** Returns this certificate's cluster-wide ID, a truncated SHA-256 fingerprint. */
    String shortName() {
        return shortName;
    }

    /**
     * Returns a pseudorandom number in [0, 1) that is used to spread out renewals. It is identical on all load
     * balancers.
     */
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
