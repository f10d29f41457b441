package io.scrimplb.membership.trust;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.membership.Claims;
import io.scrimplb.membership.CredentialRef;
import io.scrimplb.membership.PortRange;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.TrustException.Reason;
import io.scrimplb.testing.Part;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLParameters;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class MemberHandshakeTest {
    private static final ClusterSecret OLD = ClusterSecret.generate();
    private static final ClusterSecret NEW = ClusterSecret.generate();
    private static final ClusterSecret FOREIGN = ClusterSecret.generate();
    private static final Claims CLAIMS = new Claims(List.of("*.example.com"), List.of(new PortRange(443, 443)));
    private static final Instant LATER = Instant.parse("2100-01-01T00:00:00Z");
    private static final Grant TOKEN_GRANT = new Grant(Optional.of(Role.BACKEND), CLAIMS, Optional.of(LATER));

    @Test
    void membersWithTheSameSecretProveTheirIdsAndFullGrants() throws Exception {
        Credentials client = TestCredentials.of(NEW);
        Credentials server = TestCredentials.of(NEW);

        InMemoryHandshake handshake = InMemoryHandshake.between(client, server);

        assertThat(handshake.succeeded()).isTrue();
        VerifiedMember ofServer = client.proofOf(handshake.client().getSession());
        VerifiedMember ofClient = server.proofOf(handshake.server().getSession());
        assertThat(ofServer.memberId()).isEqualTo(server.memberId());
        assertThat(ofServer.grant()).isEqualTo(Grant.FULL);
        assertThat(ofClient.memberId()).isEqualTo(client.memberId()).isNotEqualTo(server.memberId());
        assertThat(ofClient.grant()).isEqualTo(Grant.FULL);
        assertThat(handshake.client().getSession().getProtocol()).isEqualTo("TLSv1.3");
        assertThat(handshake.server().getApplicationProtocol()).isEqualTo("scrimp/1");
        byte[] message = "frame".getBytes(StandardCharsets.UTF_8);
        assertThat(handshake.send(message, true)).isEqualTo(message);
        assertThat(handshake.send(message, false)).isEqualTo(message);
    }

    @Test
    void clientLearnsThatTheServerHasAnotherSecretAndServerGetsAnAlert() {
        InMemoryHandshake handshake = InMemoryHandshake.between(TestCredentials.of(NEW), TestCredentials.of(FOREIGN));

        assertThat(handshake.clientFailure()).hasValueSatisfying(MemberHandshakeTest::isOtherSecret);
        assertThat(handshake.serverFailure())
                .hasValueSatisfying(failure -> assertThat(failure)
                        .isInstanceOf(SSLHandshakeException.class)
                        .hasMessageContaining("certificate_unknown"));
    }

    @Test
    @Tag(Part.SLOW)
    void secretChosenByAPersonGivesTheSameAuthorityInEachProcess() throws Exception {
        String own = "correct horse battery staple";

        assertThat(InMemoryHandshake.between(
                                TestCredentials.of(ClusterSecret.parse(own, false)),
                                TestCredentials.of(ClusterSecret.parse(own + "\n", false)))
                        .succeeded())
                .isTrue();
    }

    @Test
    void membersWithTwoSecretsConnectToMembersWithOneOfThem() throws Exception {
        Credentials old = TestCredentials.of(OLD);
        Credentials both = TestCredentials.of(NEW, OLD);
        Credentials fresh = TestCredentials.of(NEW);

        understand(both, old);
        understand(old, both);
        understand(both, fresh);
        understand(fresh, both);
        understand(both, TestCredentials.of(NEW, OLD));
        understand(TestCredentials.of(OLD, FOREIGN), both);
        understand(both, TestCredentials.of(FOREIGN, OLD));
        assertThat(InMemoryHandshake.between(old, fresh).succeeded()).isFalse();
    }

    @Test
    void memberHasTheSameIdWithBothSecretsAndShowsWhichOneItUses() throws Exception {
        Credentials both = TestCredentials.of(NEW, OLD);
        Credentials old = TestCredentials.of(OLD);
        Credentials fresh = TestCredentials.of(NEW);

        VerifiedMember toOld =
                old.proofOf(InMemoryHandshake.between(old, both).client().getSession());
        VerifiedMember toFresh =
                fresh.proofOf(InMemoryHandshake.between(fresh, both).client().getSession());
        VerifiedMember ofOld =
                both.proofOf(InMemoryHandshake.between(both, old).client().getSession());

        assertThat(toOld.memberId()).isEqualTo(toFresh.memberId()).isEqualTo(both.memberId());
        assertThat(toOld.authority()).isNotEqualTo(toFresh.authority()).isEqualTo(ofOld.authority());
    }

    @Test
    void sameSecretTwiceGivesOneAuthority() throws Exception {
        understand(TestCredentials.of(NEW, NEW), TestCredentials.of(NEW));
        understand(TestCredentials.of(NEW), TestCredentials.of(NEW, NEW));
    }

    @Test
    void tokenProvesItsGrantInBothDirections() throws Exception {
        Credentials backend = Credentials.of(token(NEW, LATER));
        Credentials balancer = TestCredentials.of(NEW);

        InMemoryHandshake asClient = understand(backend, balancer);
        InMemoryHandshake asServer = understand(balancer, backend);

        assertThat(balancer.proofOf(asClient.server().getSession()).grant()).isEqualTo(TOKEN_GRANT);
        assertThat(balancer.proofOf(asServer.client().getSession()).grant()).isEqualTo(TOKEN_GRANT);
        assertThat(backend.proofOf(asClient.client().getSession()).grant()).isEqualTo(Grant.FULL);
        assertThat(backend.hasToken()).isTrue();
        assertThat(balancer.hasToken()).isFalse();
    }

    @Test
    void processesWithTheSameTokenAreDifferentMembers() throws Exception {
        JoinToken token = token(NEW, LATER);
        Credentials one = Credentials.of(token);
        Credentials other = Credentials.of(JoinToken.parse(token.reveal()));

        understand(one, other);

        assertThat(one.memberId()).isNotEqualTo(other.memberId());
    }

    @Test
    void membersWithDifferentTokensConnect() throws Exception {
        understand(Credentials.of(token(NEW, LATER)), Credentials.of(token(NEW, LATER)));
    }

    @Test
    void tokenOfThePreviousSecretWorksWhileThatIsTrusted() throws Exception {
        Credentials backend = Credentials.of(token(OLD, LATER));

        understand(backend, TestCredentials.of(NEW, OLD));
        understand(TestCredentials.of(NEW, OLD), backend);
        assertThat(InMemoryHandshake.between(backend, TestCredentials.of(NEW)).succeeded())
                .isFalse();
    }

    @Test
    void tokenOfAnotherClusterIsRefusedByTheClient() {
        Credentials stranger = Credentials.of(token(FOREIGN, LATER));
        Credentials balancer = TestCredentials.of(NEW);

        assertThat(InMemoryHandshake.between(stranger, balancer).clientFailure())
                .hasValueSatisfying(MemberHandshakeTest::isOtherSecret);
        assertThat(InMemoryHandshake.between(balancer, stranger).clientFailure())
                .hasValueSatisfying(MemberHandshakeTest::isOtherSecret);
    }

    @Test
    void expiredTokenShowsItsExpiry() throws Exception {
        Instant past = Instant.parse("2001-01-01T00:00:00Z");
        Credentials backend = Credentials.of(token(NEW, past));
        Credentials balancer = TestCredentials.of(NEW);

        Grant grant = balancer.proofOf(understand(backend, balancer).server().getSession())
                .grant();

        assertThat(grant.joinsUntil()).contains(past);
        assertThat(grant.mayJoin(past)).isFalse();
        assertThat(grant.mayJoin(past.minusSeconds(1))).isTrue();
    }

    @Test
    void signedCertificateKeepsIdCredentialRoleAndClaimsAndDoesNotExpire() throws Exception {
        Credentials backend = Credentials.of(token(OLD, LATER));
        Credentials balancer = TestCredentials.of(NEW, OLD);
        VerifiedMember before =
                balancer.proofOf(understand(backend, balancer).server().getSession());

        backend.adopt(balancer.certify(before));

        VerifiedMember after =
                balancer.proofOf(understand(backend, balancer).server().getSession());
        assertThat(after.memberId()).isEqualTo(before.memberId());
        assertThat(after.credential()).as("what a revocation names").isEqualTo(before.credential());
        assertThat(after.grant()).isEqualTo(new Grant(Optional.of(Role.BACKEND), CLAIMS, Optional.empty()));
        understand(balancer, backend);
        understand(backend, Credentials.of(token(OLD, LATER)));
        understand(backend, TestCredentials.of(OLD));
    }

    @Test
    void foreignAndMalformedCertificatesAreNotAdopted() throws Exception {
        Credentials balancer = TestCredentials.of(NEW);
        Credentials stranger = TestCredentials.of(FOREIGN);
        Credentials backend = Credentials.of(token(NEW, LATER));
        Credentials other = Credentials.of(token(NEW, LATER));
        VerifiedMember ofOther =
                balancer.proofOf(understand(other, balancer).server().getSession());
        VerifiedMember ofBackend =
                balancer.proofOf(understand(backend, balancer).server().getSession());
        VerifiedMember elsewhere = new VerifiedMember(
                ofBackend.memberId(), ofBackend.key(), ofBackend.grant(), new CredentialRef("", authority(stranger)));

        assertThatThrownBy(() -> backend.adopt(balancer.certify(ofOther)))
                .isInstanceOfSatisfying(
                        TrustException.class, e -> assertThat(e.reason()).isEqualTo(Reason.MALFORMED));
        assertThatThrownBy(() -> backend.adopt(stranger.certify(elsewhere)))
                .isInstanceOfSatisfying(
                        TrustException.class, e -> assertThat(e.reason()).isEqualTo(Reason.OTHER_SECRET));
        assertThatThrownBy(() -> backend.adopt(new byte[] {0x30, 0}))
                .isInstanceOfSatisfying(
                        TrustException.class, e -> assertThat(e.reason()).isEqualTo(Reason.MALFORMED));
        assertThatThrownBy(() -> balancer.adopt(balancer.certify(ofBackend))).isInstanceOf(TrustException.class);
        assertThat(balancer.proofOf(understand(backend, balancer).server().getSession())
                        .grant())
                .isEqualTo(TOKEN_GRANT);
    }

    @Test
    void onlyMembersWithTheSecretSignCertificatesAndOnlyForMembersWithTokens() throws Exception {
        Credentials balancer = TestCredentials.of(NEW);
        Credentials backend = Credentials.of(token(NEW, LATER));
        InMemoryHandshake handshake = understand(backend, balancer);
        VerifiedMember ofBackend = balancer.proofOf(handshake.server().getSession());
        VerifiedMember ofBalancer = backend.proofOf(handshake.client().getSession());

        assertThat(backend.canCertify()).isFalse();
        assertThat(balancer.canCertify()).isTrue();
        assertThatThrownBy(() -> backend.certify(ofBackend)).isInstanceOf(IllegalStateException.class);
        assertThatThrownBy(() -> balancer.certify(ofBalancer)).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void connectionWithoutACommonProtocolIsRefused() {
        Credentials one = TestCredentials.of(NEW);
        Credentials other = TestCredentials.of(NEW);

        assertThat(InMemoryHandshake.between(one.clientEngine(List.of("a")), other.serverEngine(List.of("b")))
                        .succeeded())
                .isFalse();
        SSLEngine silent = one.clientEngine(InMemoryHandshake.PROTOCOLS);
        withParameters(silent, parameters -> parameters.setApplicationProtocols(new String[0]));
        InMemoryHandshake handshake =
                InMemoryHandshake.between(silent, other.serverEngine(InMemoryHandshake.PROTOCOLS));
        assertThat(handshake.succeeded()).isFalse();
        assertThat(handshake.serverFailure()).isPresent();
    }

    @Test
    void serversFirstCommonProtocolIsChosen() {
        Credentials one = TestCredentials.of(NEW);

        InMemoryHandshake handshake = InMemoryHandshake.between(
                one.clientEngine(List.of("c", "b", "a")),
                TestCredentials.of(NEW).serverEngine(List.of("x", "a", "b")));

        assertThat(handshake.client().getApplicationProtocol()).isEqualTo("a");
        assertThat(handshake.server().getApplicationProtocol()).isEqualTo("a");
    }

    @Test
    void olderTlsVersionsAreRefusedByBothSides() {
        Credentials one = TestCredentials.of(NEW);
        Credentials other = TestCredentials.of(NEW);
        InMemoryHandshake toServer =
                InMemoryHandshake.between(oldClientOf(one), other.serverEngine(InMemoryHandshake.PROTOCOLS));
        InMemoryHandshake toOldServer =
                InMemoryHandshake.between(other.clientEngine(InMemoryHandshake.PROTOCOLS), oldServerOf(one));

        assertThat(toServer.succeeded()).isFalse();
        assertThat(toServer.serverFailure())
                .hasValueSatisfying(failure -> assertThat(failure).hasMessageContaining("TLSv1.2"));
        assertThat(toOldServer.succeeded()).isFalse();
        assertThat(InMemoryHandshake.between(oldClientOf(one), oldServerOf(one)).succeeded())
                .as("the old version works where both want it")
                .isTrue();
    }

    private static SSLEngine oldClientOf(Credentials credentials) {
        return old(credentials.clientEngine(InMemoryHandshake.PROTOCOLS));
    }

    private static SSLEngine oldServerOf(Credentials credentials) {
        return old(credentials.serverEngine(InMemoryHandshake.PROTOCOLS));
    }

    private static SSLEngine old(SSLEngine engine) {
        withParameters(engine, parameters -> {
            parameters.setProtocols(new String[] {"TLSv1.2"});
            parameters.setCipherSuites(new String[] {"TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"});
        });
        return engine;
    }

    private static void withParameters(SSLEngine engine, Consumer<SSLParameters> change) {
        SSLParameters parameters = engine.getSSLParameters();
        change.accept(parameters);
        engine.setSSLParameters(parameters);
    }

    private static InMemoryHandshake understand(Credentials client, Credentials server) throws TrustException {
        InMemoryHandshake handshake = InMemoryHandshake.between(client, server);
        assertThat(handshake.clientFailure()).isEmpty();
        assertThat(handshake.serverFailure()).isEmpty();
        assertThat(handshake.succeeded()).isTrue();
        assertThat(client.proofOf(handshake.client().getSession()).memberId()).isEqualTo(server.memberId());
        assertThat(server.proofOf(handshake.server().getSession()).memberId()).isEqualTo(client.memberId());
        return handshake;
    }

    private static void isOtherSecret(SSLException failure) {
        assertThat(failure).hasCauseInstanceOf(TrustException.class);
        assertThat(((TrustException) failure.getCause()).reason()).isEqualTo(Reason.OTHER_SECRET);
    }

    private static String authority(Credentials holder) throws TrustException {
        InMemoryHandshake handshake = InMemoryHandshake.between(holder, holder);
        return holder.proofOf(handshake.client().getSession()).authority();
    }

    private static JoinToken token(ClusterSecret secret, Instant until) {
        return JoinToken.create(secret, Role.BACKEND, CLAIMS, until);
    }
}
