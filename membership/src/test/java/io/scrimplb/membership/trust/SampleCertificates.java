package io.scrimplb.membership.trust;

import io.scrimplb.membership.AddressRange;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.PortRange;
import io.scrimplb.membership.Role;
import java.security.KeyPair;
import java.security.cert.CertificateEncodingException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** Certificates of a separate cluster, for tests in other packages. */
public final class SampleCertificates {
    private SampleCertificates() {}

    /** One certificate of each kind, in DER. */
    public static List<byte[]> all() {
        KeyPair authority = CertificateSigner.authorityKey(ClusterSecret.generate());
        CertificateSigner issuer =
                new CertificateSigner(ClusterAuthority.of(authority.getPublic()).name(), authority.getPrivate());
        Claims claims = new Claims(
                List.of("*.example.com", "blog.example.org"),
                List.of(new PortRange(443, 8_999)),
                List.of(AddressRange.decode("10.0.0.0/24").orElseThrow()));
        Grant limited =
                new Grant(Optional.of(Role.BACKEND), claims, Optional.of(Instant.parse("2026-12-01T00:00:00Z")));
        return List.of(
                der(issuer, Optional.empty()),
                der(issuer, Optional.of(new GrantExtension(GrantExtension.Kind.MEMBER, Grant.FULL))),
                der(issuer, Optional.of(new GrantExtension(GrantExtension.Kind.MEMBER, limited))));
    }

    private static byte[] der(CertificateSigner issuer, Optional<GrantExtension> extension) {
        try {
            return issuer.issue(P256.generate().getPublic(), extension).getEncoded();
        } catch (CertificateEncodingException e) {
            throw new IllegalStateException(e);
        }
    }
}
