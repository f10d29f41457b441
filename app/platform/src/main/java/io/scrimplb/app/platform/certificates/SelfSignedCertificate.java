package io.scrimplb.app.platform.certificates;

import io.scrimplb.io.IpLiteral;
import io.scrimplb.membership.trust.CertificateWriter;
import io.scrimplb.membership.trust.P256;
import io.scrimplb.proxy.spec.CertificateSpec;
import java.security.KeyPair;
import java.time.Instant;
import java.util.List;
import java.util.function.Consumer;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.DEROctetString;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;

/**
 * Generates self-signed certificates (RFC 5280, 4.1). Each certificate has a new key and covers one host. Stateless.
 */
public final class SelfSignedCertificate {

    private SelfSignedCertificate() {}

    /**
     * Generates a certificate, which takes a few milliseconds.
     *
     * @param name see {@link CertificateSpec#name}
     * @param commonName the common name of both subject and issuer
     * @param moreExtensions adds the extensions that follow subjectAltName
     */
    public static CertificateSpec make(
            String name,
            String commonName,
            String host,
            Instant from,
            Instant until,
            Consumer<CertificateWriter> moreExtensions) {
        KeyPair pair = P256.generate();
        X500Principal subject = CertificateWriter.name(commonName);
        var writer = new CertificateWriter(subject, subject, pair.getPublic(), from, until)
                .add(Extension.subjectAlternativeName, alternativeNames(host));
        moreExtensions.accept(writer);
        return new CertificateSpec(name, List.of(writer.sign(pair.getPrivate())), pair.getPrivate());
    }

    /** Returns the subjectAltName value for one host name or IP address. */
    public static GeneralNames alternativeNames(String host) {
        return new GeneralNames(IpLiteral.parseHost(host)
                .map(address -> new GeneralName(GeneralName.iPAddress, new DEROctetString(address.getAddress())))
                .orElseGet(() -> new GeneralName(GeneralName.dNSName, host)));
    }
}
