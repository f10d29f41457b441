package io.scrimplb.membership.trust;

import static org.assertj.core.api.Assertions.assertThat;

import java.security.KeyPair;
import java.security.cert.X509Certificate;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ResumptionTest {
    private static final ClusterSecret SECRET = ClusterSecret.generate();

    @Test
    void clientThatTriesToResumeIsVerifiedEachTime() throws Exception {
        KeyPair key = P256.generate();
        RogueEndpoint client = new RogueEndpoint(key.getPrivate(), member(key));
        Credentials server = TestCredentials.of(SECRET);

        for (int i = 1; i <= 3; i++) {
            InMemoryHandshake handshake =
                    InMemoryHandshake.between(client.client(), server.serverEngine(InMemoryHandshake.PROTOCOLS));

            assertThat(handshake.succeeded()).isTrue();
            assertThat(client.checks())
                    .as("times the server showed its certificate")
                    .isEqualTo(i);
            assertThat(server.proofOf(handshake.server().getSession()).memberId())
                    .isEqualTo(ChainVerifier.memberId(key.getPublic()));
        }
    }

    @Test
    void serverThatOffersToResumeIsVerifiedEachTime() throws Exception {
        KeyPair key = P256.generate();
        RogueEndpoint server = new RogueEndpoint(key.getPrivate(), member(key));
        Credentials client = TestCredentials.of(SECRET);

        for (int i = 1; i <= 3; i++) {
            InMemoryHandshake handshake =
                    InMemoryHandshake.between(client.clientEngine(InMemoryHandshake.PROTOCOLS), server.server());

            assertThat(handshake.succeeded()).isTrue();
            assertThat(server.checks())
                    .as("times the client showed its certificate")
                    .isEqualTo(i);
        }
    }

    @Test
    void ticketFromAnotherServerDoesNotReplaceTheCertificate() throws Exception {
        KeyPair key = P256.generate();
        RogueEndpoint client = new RogueEndpoint(key.getPrivate(), member(key));
        RogueEndpoint elsewhere = new RogueEndpoint(key.getPrivate(), member(key));
        Credentials server = TestCredentials.of(SECRET);
        assertThat(InMemoryHandshake.between(client.client(), elsewhere.server())
                        .succeeded())
                .isTrue();

        InMemoryHandshake handshake =
                InMemoryHandshake.between(client.client(), server.serverEngine(InMemoryHandshake.PROTOCOLS));

        assertThat(client.checks()).isEqualTo(2);
        assertThat(server.proofOf(handshake.server().getSession()).grant()).isEqualTo(Grant.FULL);
    }

    /** Shows that the other tests could fail: two engines that want to resume a session do so. */
    @Test
    void enginesThatTryToResumeDo() throws Exception {
        KeyPair key = P256.generate();
        RogueEndpoint client = new RogueEndpoint(key.getPrivate(), member(key));
        RogueEndpoint server = new RogueEndpoint(key.getPrivate(), member(key));

        for (int i = 1; i <= 3; i++) {
            assertThat(InMemoryHandshake.between(client.client(), server.server())
                            .succeeded())
                    .isTrue();
        }

        assertThat(client.checks()).isEqualTo(1);
    }

    private static X509Certificate member(KeyPair key) {
        KeyPair authority = CertificateSigner.authorityKey(SECRET);
        return new CertificateSigner(ClusterAuthority.of(authority.getPublic()).name(), authority.getPrivate())
                .issue(key.getPublic(), Optional.of(new GrantExtension(GrantExtension.Kind.MEMBER, Grant.FULL)));
    }
}
