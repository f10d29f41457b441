package io.scrimplb.app.core.certificates;

import io.scrimplb.io.IpLiteral;
import io.scrimplb.membership.trust.CertificateWriter;
import io.scrimplb.membership.trust.DerWriter;
import io.scrimplb.membership.trust.P256;
import io.scrimplb.proxy.spec.CertificateSpec;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.security.KeyPair;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import javax.security.auth.x500.X500Principal;

/**
 * Generates self-signed certificates (RFC 5280, 4.1). Each certificate has a new key and covers one host. Stateless.
 */
public final class SelfSignedCertificate {
    /** subjectAltName (RFC 5280, 4.2.1.6). */
    public static final String SUBJECT_ALTERNATIVE_NAME = "2.5.29.17";

    /** The tag of a dNSName within subjectAltName. */
    public static final int DNS_NAME = 0x82;

    /** The tag of an iPAddress within subjectAltName. */
    private static final int IP_ADDRESS = 0x87;

    private SelfSignedCertificate() {}

    /**
     * Generates a certificate, which takes a few milliseconds.
     *
     * @param name see {@link CertificateSpec#name}
     * @param commonName the common name of both subject and issuer
     * @param moreExtensions writes the extensions that follow subjectAltName
     */
    public static CertificateSpec make(
            String name,
            String commonName,
            String host,
            Instant from,
            Instant until,
            Consumer<DerWriter> moreExtensions) {
        KeyPair pair = P256.generate();
        X500Principal subject = CertificateWriter.name(commonName);
        byte[] extensions = DerWriter.bytesOf(writer -> {
            writer.sequence(names -> names.oid(SUBJECT_ALTERNATIVE_NAME).octetString(alternativeNames(host)));
            moreExtensions.accept(writer);
        });
        var writer = new CertificateWriter(subject, subject, pair.getPublic(), from, until, extensions);
        return new CertificateSpec(name, List.of(writer.sign(pair.getPrivate())), pair.getPrivate());
    }

    /** Returns the DER-encoded subjectAltName value for one host name or IP address. */
    public static byte[] alternativeNames(String host) {
        Optional<InetAddress> address = IpLiteral.parseHost(host);
        int tag = address.isPresent() ? IP_ADDRESS : DNS_NAME;
        byte[] value = address.isPresent() ? address.get().getAddress() : host.getBytes(StandardCharsets.US_ASCII);
        return DerWriter.bytesOf(writer -> writer.sequence(names -> names.value(tag, value)));
    }
}
