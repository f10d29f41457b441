package io.scrimplb.app.acme.order;

import io.scrimplb.app.platform.certificates.SelfSignedCertificate;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.proxy.spec.ChallengeSpec;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.regex.Pattern;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.DEROctetString;

/** An ACME challenge that all load balancers serve. Immutable. */
sealed interface SharedChallenge {
    /** Returns the host being validated. */
    String host();

    /**
     * Converts the challenge to the form that the proxy serves. For TLS-ALPN-01, each call generates a new certificate.
     */
    ChallengeSpec spec(Instant now);

    /**
     * An HTTP-01 challenge (RFC 8555, 8.3).
     *
     * @param token the last segment of the path that the CA requests
     * @param content the expected response body
     */
    record Http(String host, String token, String content) implements SharedChallenge {
        /** Matches an ACME challenge token, which is a base64url string chosen by the CA. */
        static final Pattern TOKEN = Pattern.compile("[A-Za-z0-9_-]{1,512}");

        private static final Pattern CONTENT = Pattern.compile("[A-Za-z0-9_-]{1,512}\\.[A-Za-z0-9_-]{1,128}");

        public Http {
            if (!TOKEN.matcher(token).matches() || !CONTENT.matcher(content).matches()) {
                throw new IllegalArgumentException("not a valid HTTP-01 challenge");
            }
        }

        @Override
        public ChallengeSpec spec(Instant now) {
            return new ChallengeSpec.Http(token, content);
        }
    }

    /**
     * A TLS-ALPN-01 challenge (RFC 8737, 3), which is answered with a special certificate. Each load balancer generates
     * that certificate itself, so no private key has to be shared.
     *
     * @param digest SHA-256 of the key authorization, in base64; it goes into a critical extension of the certificate
     */
    record Alpn(String host, String digest) implements SharedChallenge {
        static final int DIGEST_BYTES = 32;

        private static final String ACME_IDENTIFIER = "1.3.6.1.5.5.7.1.31";

        /** The certificate is valid from a week ago until a week from now, to tolerate clock skew. */
        private static final Duration VALID = Duration.ofDays(7);

        public Alpn {
            if (Base64.getDecoder().decode(digest).length != DIGEST_BYTES || !WantedCertificates.isIssuableName(host)) {
                throw new IllegalArgumentException("not a valid TLS-ALPN-01 challenge");
            }
        }

        /** Returns the server name that the CA sends when it validates an IP address (RFC 8738, 6). */
        private static String reverseName(InetAddress address) {
            boolean ipv4 = address instanceof Inet4Address;
            StringBuilder name = new StringBuilder(ipv4 ? "in-addr.arpa" : "ip6.arpa");
            for (byte part : address.getAddress()) {
                name.insert(0, ipv4 ? (part & 0xff) + "." : "%x.%x.".formatted(part & 0xf, (part >> 4) & 0xf));
            }
            return name.toString();
        }

        static Alpn of(String host, byte[] digest) {
            return new Alpn(host, Base64.getEncoder().encodeToString(digest));
        }

        @Override
        public ChallengeSpec spec(Instant now) {
            var expected = new DEROctetString(Base64.getDecoder().decode(digest));
            return new ChallengeSpec.TlsAlpn(
                    IpLiteral.parseHost(host).map(Alpn::reverseName).orElse(host),
                    SelfSignedCertificate.make(
                            "challenge for " + host,
                            "ACME challenge",
                            host,
                            now.minus(VALID),
                            now.plus(VALID),
                            writer -> writer.addCritical(new ASN1ObjectIdentifier(ACME_IDENTIFIER), expected)));
        }
    }
}
