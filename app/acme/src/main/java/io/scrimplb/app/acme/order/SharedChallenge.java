package io.scrimplb.app.acme.order;

import io.scrimplb.app.core.certificates.SelfSignedCertificate;
import io.scrimplb.membership.trust.DerWriter;
import io.scrimplb.proxy.spec.ChallengeSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.regex.Pattern;

/** A challenge of the authority that all load balancers answer. Immutable. */
sealed interface SharedChallenge {
    /** The host that it proves. */
    String host();

    /** The form in which the proxy answers it. For TLS-ALPN-01 each call makes a new certificate. */
    ChallengeSpec spec(Instant now);

    /**
     * HTTP-01 (RFC 8555, 8.3).
     *
     * @param token the last part of the path that the authority asks for
     * @param content the expected answer
     */
    record Http(String host, String token, String content) implements SharedChallenge {
        /** Base64url of at least 128 bits. */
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
     * TLS-ALPN-01 (RFC 8737, 3). Each load balancer makes its own certificate for it, so no key has to be sent.
     *
     * @param digest SHA-256 of the key authorization, in base64; a critical extension of the certificate contains it
     */
    record Alpn(String host, String digest) implements SharedChallenge {
        static final int DIGEST_BYTES = 32;

        private static final String ACME_IDENTIFIER = "1.3.6.1.5.5.7.1.31";

        /** Before and after now. Longer than any validation takes, since clocks differ. */
        private static final Duration VALID = Duration.ofDays(7);

        public Alpn {
            if (Base64.getDecoder().decode(digest).length != DIGEST_BYTES || !WantedCertificates.isIssuableName(host)) {
                throw new IllegalArgumentException("not a valid TLS-ALPN-01 challenge");
            }
        }

        static Alpn of(String host, byte[] digest) {
            return new Alpn(host, Base64.getEncoder().encodeToString(digest));
        }

        @Override
        public ChallengeSpec spec(Instant now) {
            byte[] expected = DerWriter.bytesOf(
                    writer -> writer.octetString(Base64.getDecoder().decode(digest)));
            return new ChallengeSpec.TlsAlpn(
                    host,
                    SelfSignedCertificate.make(
                            "challenge for " + host,
                            "ACME challenge",
                            host,
                            now.minus(VALID),
                            now.plus(VALID),
                            extensions -> extensions.sequence(identifier ->
                                    identifier.oid(ACME_IDENTIFIER).bool(true).octetString(expected))));
        }
    }
}
