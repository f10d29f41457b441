package io.scrimplb.membership.trust;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.membership.Applicant;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.ClusterSockets;
import io.scrimplb.membership.MembershipSpec;
import io.scrimplb.membership.PortRange;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.transport.MemberNetwork;
import io.scrimplb.membership.transport.ProtocolVersions;
import io.scrimplb.membership.transport.StoppedClock;
import io.scrimplb.seed.Seed;
import java.net.InetAddress;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/** Whom a machine asks for a credential, and what the load balancer learns about it from the handshake. */
final class EnrollmentClientTest {
    private static final Claims BLOGS = new Claims(List.of("*.example.com"), List.of(PortRange.of(443)));
    private static final Instant UNTIL = Instant.parse("2026-12-01T00:00:00Z");
    private static final byte[] REQUEST = {1, 2, 3};

    private final ClusterSecret secret = ClusterSecret.generate();
    private final Invitation invitation = Invitation.create(secret, List.of(Seed.parse("192.0.2.1", 9_999)));
    private final JoinToken token = JoinToken.create(secret, Role.BACKEND, BLOGS, UNTIL);
    private final List<Applicant> applicants = new CopyOnWriteArrayList<>();

    @Test
    void anInvitedMachineProvesTheKeyOfItsInvitationAndNoToken() throws Exception {
        Applicant applicant = ask(Invitation.parse(invitation.reveal()).enrollmentClient(), TestCredentials.of(secret));

        assertThat(MachineKey.idOf(applicant.publicKey())).isEqualTo(invitation.id());
        assertThat(applicant.token()).isEmpty();
    }

    @Test
    void aTokenShowsItsClaimsAndItsExpiry() throws Exception {
        assertThat(ask(token.enrollmentClient(), TestCredentials.of(secret)).token())
                .contains(new Applicant.Token(token.credential(), BLOGS, Optional.of(UNTIL)));
    }

    @Test
    void theCredentialOfAMachineHasNoExpiry() throws Exception {
        MachineKey key = MachineKey.generate();
        JoinToken machine = JoinToken.of(key, JoinToken.certify(secret, key.publicKey(), BLOGS, "a".repeat(32)));

        assertThat(ask(machine.enrollmentClient(), TestCredentials.of(secret)).token())
                .contains(new Applicant.Token(machine.credential(), BLOGS, Optional.empty()));
    }

    @Test
    void aTokenOfARetiredSecretCanAskButProvesOnlyItsKey() throws Exception {
        Credentials rotated = Credentials.of(List.of(ClusterSecret.generate()), List.of(secret), "");

        assertThat(ask(token.enrollmentClient(), rotated))
                .isEqualTo(new Applicant(token.key().publicKey(), Optional.empty()));
    }

    @Test
    void neitherAnotherClusterNorABackendOfThisOneGetsTheRequest() {
        for (Credentials impostor : List.of(TestCredentials.of(ClusterSecret.generate()), Credentials.of(token))) {
            assertThatThrownBy(() -> ask(invitation.enrollmentClient(), impostor))
                    .isInstanceOf(TrustException.class);
        }

        assertThat(applicants).isEmpty();
    }

    private Applicant ask(EnrollmentClient client, Credentials server) throws Exception {
        var spec =
                new MembershipSpec("test", Role.LOAD_BALANCER, "lb", InetAddress.getLoopbackAddress(), 0, 0, null, 0);
        try (MemberNetwork network =
                MemberNetwork.create(spec, server, ProtocolVersions.OWN, new StoppedClock(), ClusterSockets.nio())) {
            network.trust().orElseThrow().acceptEnrollments((applicant, request) -> {
                applicants.add(applicant);
                return CompletableFuture.completedFuture(request);
            });
            network.bind(spec);
            assertThat(client.ask(network.advertised(), REQUEST, PATIENCE_MILLIS, PATIENCE_MILLIS))
                    .isEqualTo(REQUEST);
        }
        return applicants.get(0);
    }
}
