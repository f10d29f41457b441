package io.scrimplb.app.acme.upload;

import io.scrimplb.app.platform.admin.RequestRefusedException;
import io.scrimplb.app.platform.certificates.CertificateChains;
import io.scrimplb.app.platform.certificates.CertificateNames;
import io.scrimplb.app.platform.certificates.Pem;
import io.scrimplb.app.platform.certificates.PemException;
import io.scrimplb.app.platform.certificates.PrivateKeys;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.proxy.spec.CertificateSpec;
import io.scrimplb.proxy.spec.CertificateValidator;
import java.nio.charset.StandardCharsets;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAKey;
import java.time.Instant;
import java.util.List;
import java.util.Set;

/** Reads an upload, and refuses one with which browsers could not connect. No error quotes the input. Stateless. */
final class UploadParser {
    /** Maximum length of the key and the chain. Encrypted, they grow by a third, and must fit a cluster message of 64 KiB. */
    private static final int MAX_PEM_CHARS = 40 * 1024;

    private static final int MIN_RSA_BITS = 2048;

    private UploadParser() {}

    /** Returns the certificate with its chain in order, named after its first host. */
    static CertificateSpec parse(String certificatePem, String keyPem, Instant now) throws RequestRefusedException {
        List<X509Certificate> available = readCertificates(certificatePem);
        PrivateKey key = readKey(keyPem);
        List<X509Certificate> chain = CertificateChains.ordered(available, key)
                .orElseThrow(() -> refusal(
                        "the key does not belong to the certificate; choose the key with which it was requested"))
                .certificates();
        X509Certificate leaf = chain.get(0);
        Instant start = leaf.getNotBefore().toInstant();
        Instant end = leaf.getNotAfter().toInstant();
        if (!now.isBefore(end)) {
            throw refusal("the certificate expired at " + end + "; upload a current one");
        }
        if (now.isBefore(start)) {
            throw refusal("the certificate is not valid before " + start + "; upload it then");
        }
        if (key instanceof RSAKey rsa && rsa.getModulus().bitLength() < MIN_RSA_BITS) {
            throw refusal("the key is too short; an RSA key needs at least " + MIN_RSA_BITS + " bits");
        }
        if (Pem.of(key).length() + Pem.of(chain).length() > MAX_PEM_CHARS) {
            throw refusal("the chain and its key are larger than " + MAX_PEM_CHARS / 1024
                    + " KiB; name their files under 'certificates' in the configuration instead");
        }
        return new CertificateSpec(firstHost(leaf), chain, key);
    }

    private static String firstHost(X509Certificate leaf) throws RequestRefusedException {
        Set<String> wellFormed = CertificateValidator.names(leaf);
        return CertificateNames.hosts(leaf).stream()
                .filter(host ->
                        wellFormed.contains(host) || IpLiteral.parseHost(host).isPresent())
                .findFirst()
                .orElseThrow(
                        () -> refusal(
                                "the certificate has no domain among its subject alternative names, so browsers refuse it; have it issued again with your domains"));
    }

    private static List<X509Certificate> readCertificates(String pem) throws RequestRefusedException {
        try {
            return CertificateChains.read(pem.getBytes(StandardCharsets.ISO_8859_1));
        } catch (PemException e) {
            throw refusal("the certificate file " + e.getMessage());
        }
    }

    private static PrivateKey readKey(String pem) throws RequestRefusedException {
        try {
            return PrivateKeys.read(pem.getBytes(StandardCharsets.ISO_8859_1));
        } catch (PemException e) {
            throw refusal("the key file " + e.getMessage());
        }
    }

    private static RequestRefusedException refusal(String message) {
        return new RequestRefusedException(422, message);
    }
}
