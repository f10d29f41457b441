package io.scrimplb.app.acme.order;

import io.scrimplb.membership.trust.CertificateWriter;
import io.scrimplb.membership.trust.P256;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.DEROctetString;
import org.bouncycastle.asn1.x509.AuthorityKeyIdentifier;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;

/** Signs certificates with any dates. */
final class SampleAuthority {

    private final KeyPair pair = P256.generate();

    IssuedCertificate issue(String host, Instant from, Instant until) {
        KeyPair own = P256.generate();
        try {
            return IssuedCertificate.checked(host, List.of(certificate(host, own, from, until)), own.getPrivate());
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    /** A self-signed certificate for an IP address. */
    X509Certificate selfSigned(byte[] address, KeyPair own, Instant from, Instant until) {
        return certificate(new GeneralName(GeneralName.iPAddress, new DEROctetString(address)), own, own, from, until);
    }

    X509Certificate certificate(String host, KeyPair own, Instant from, Instant until) {
        return certificate(new GeneralName(GeneralName.dNSName, host), own, pair, from, until);
    }

    private static X509Certificate certificate(
            GeneralName host, KeyPair own, KeyPair issuer, Instant from, Instant until) {
        X500Principal name = CertificateWriter.name("tests");
        byte[] keyId = HexFormat.of().parseHex("69885b6b87464041e1b37b847ba0ae2cde01c8d4");
        return new CertificateWriter(name, name, own.getPublic(), from, until)
                .add(Extension.subjectAlternativeName, new GeneralNames(host))
                .add(Extension.authorityKeyIdentifier, new AuthorityKeyIdentifier(keyId))
                .sign(issuer.getPrivate());
    }
}
