package io.scrimplb.membership.transport;

import static io.scrimplb.testing.Patience.NEVER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.membership.AddressRange;
import io.scrimplb.membership.Applicant;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.ClusterSockets;
import io.scrimplb.membership.MembershipException;
import io.scrimplb.membership.MembershipSpec;
import io.scrimplb.membership.PortRange;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.transport.DialResult.Outcome;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.membership.trust.Credentials;
import io.scrimplb.membership.trust.EnrollmentClient;
import io.scrimplb.membership.trust.JoinToken;
import io.scrimplb.membership.trust.MachineKey;
import io.scrimplb.membership.trust.SecretException;
import io.scrimplb.membership.trust.TestCredentials;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.net.ssl.SSLEngine;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Who becomes a member by a connection in either direction, and which address it is known to have. */
final class ControlHandlerTest {
    private static final String OWN = "0".repeat(32);
    private static final String OTHER = "1".repeat(32);
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
    private static final Claims BLOGS = new Claims(List.of("*.example.com"), List.of(PortRange.of(443)));

    private final ClusterSecret secret = ClusterSecret.generate();
    private final Credentials own = withSecret(OWN);
    private final List<AutoCloseable> opened = new ArrayList<>();
    private MemberNetwork network;
    private InetAddress source = LOOPBACK;

    @BeforeEach
    void listen() throws Exception {
        network = listen(Role.LOAD_BALANCER, own);
    }

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable each : opened) {
            each.close();
        }
    }

    @Test
    void aRevokedMachineIsRefusedUntilItHasANewCredential() throws Exception {
        own.setRevocationCheck(OTHER::equals);

        assertThat(introduce(enrolled(BLOGS, OTHER)).refusal()).isEqualTo("revoked");
        assertThat(admit(enrolled(BLOGS, "2".repeat(32))).grant().claims()).isEqualTo(BLOGS);
    }

    @Test
    void aMemberThatWeHaveDialledIsDisconnectedAndRefusedOnceItIsRevoked() throws Exception {
        MemberNetwork first = listen(Role.LOAD_BALANCER, withSecret(OTHER));
        assertThat(dial(first)).isEqualTo(Outcome.MEMBER);

        own.setRevocationCheck(OTHER::equals);
        network.loop().execute(network::sweep);

        await().until(() -> !network.isConnected(first.address()));
        assertThat(dial(listen(Role.LOAD_BALANCER, withSecret(OTHER)))).isEqualTo(Outcome.CONNECTION_REFUSED);
    }

    @Test
    void aBackendThatWeHaveDialledCannotAnswerAsALoadBalancer() throws Exception {
        assertThat(dial(listen(Role.LOAD_BALANCER, enrolled(BLOGS, OTHER)))).isEqualTo(Outcome.NOT_GRANTED);
    }

    @Test
    void aBackendThatWeHaveDialledKeepsItsLimitsAndDoesNotGetTheAddressOfThisHost() throws Exception {
        MemberNetwork backend = listen(Role.BACKEND, enrolled(BLOGS, OTHER));

        assertThat(dial(backend)).isEqualTo(Outcome.MEMBER);

        RemoteMember seen = network.peer(MemberAddress.uuid(backend.address()));
        assertThat(seen.grant().claims()).isEqualTo(BLOGS);
        assertThat(seen.remote()).isNull();
    }

    /** A relay such as an SSH port forward would otherwise give a remote backend the ports of this host. */
    @Test
    void theAddressOfThisHostCountsOnlyForAMemberThatMayUseItsPorts() throws Exception {
        var here = new Claims(List.of(), List.of(PortRange.ALL), List.of(new AddressRange(LOOPBACK, 8)));

        assertThat(admit(enrolled(BLOGS, OTHER)).remote()).isNull();
        assertThat(admit(enrolled(here, OTHER)).remote()).isEqualTo(LOOPBACK);
        assertThat(admit(enrolled(BLOGS, OWN)).remote()).isEqualTo(LOOPBACK);
        assertThat(admit(withSecret(OTHER)).remote()).isEqualTo(LOOPBACK);
    }

    @Test
    void theOtherAddressesOfThisHostProveNothingEither() throws Exception {
        source = InetAddress.getByName("127.0.0.2");
        assertThat(admit(enrolled(BLOGS, OTHER)).remote()).isNull();

        source = NetworkInterface.networkInterfaces()
                .sorted(Comparator.comparingInt(NetworkInterface::getIndex))
                .flatMap(NetworkInterface::inetAddresses)
                .filter(address -> address instanceof Inet4Address && !address.isLoopbackAddress())
                .findFirst()
                .orElse(LOOPBACK);
        assertThat(admit(enrolled(BLOGS, OTHER)).remote()).isNull();
    }

    /** The handshake of an enrollment accepts any key. */
    @Test
    void aStrangerThatAsksToEnrollCannotIntroduceItselfAsAMember() throws Exception {
        List<Applicant> applicants = new CopyOnWriteArrayList<>();
        network.trust().orElseThrow().acceptEnrollments((applicant, request) -> {
            applicants.add(applicant);
            return new CompletableFuture<>();
        });
        SSLEngine engine = RawPeer.engine(TestCredentials.of(ClusterSecret.generate()), own, EnrollmentClient.PROTOCOL);

        try (RawPeer stranger = RawPeer.tls(network.advertised(), engine)) {
            stranger.frame(Frames.CONTROL, new byte[1]);
            stranger.hello(null, Role.LOAD_BALANCER, "stranger", "test");

            await().until(() -> !stranger.open() || network.isConnected(stranger.address()));
            assertThat(stranger.open()).isFalse();
            assertThat(stranger.next(0)).isNull();
        }
        assertThat(applicants).map(Applicant::token).containsExactly(Optional.empty());
    }

    @Test
    void onlyTheHolderOfAValidTokenGetsACertificateThatOutlastsIt() throws Exception {
        Instant now = Instant.now();
        Credentials valid = Credentials.of(JoinToken.create(secret, Role.BACKEND, BLOGS, now.plus(NEVER)));
        Credentials expired = Credentials.of(JoinToken.create(secret, Role.BACKEND, BLOGS, now.minus(NEVER)));

        assertThat(((ControlMessage.Welcome) introduce(valid).answer()).certificate())
                .isNotNull();
        assertThat(((ControlMessage.Welcome) introduce(enrolled(BLOGS, OTHER)).answer()).certificate())
                .isNull();
        assertThat(introduce(expired).refusal()).isEqualTo("token-expired");
    }

    private Credentials withSecret(String credential) {
        return Credentials.of(List.of(secret), List.of(), credential);
    }

    private Credentials enrolled(Claims claims, String credential) throws SecretException {
        MachineKey key = MachineKey.generate();
        return Credentials.of(JoinToken.of(key, JoinToken.certify(secret, key.publicKey(), claims, credential)));
    }

    private MemberNetwork listen(Role role, Credentials credentials) throws MembershipException {
        var spec = new MembershipSpec("test", role, "one", LOOPBACK, 0, 0, null, 0);
        MemberNetwork member =
                MemberNetwork.create(spec, credentials, ProtocolVersions.OWN, new StoppedClock(), ClusterSockets.nio());
        opened.add(member);
        member.bind(spec);
        return member;
    }

    private RawPeer introduce(Credentials backend) throws IOException {
        RawPeer peer = RawPeer.connectFrom(source, network.advertised(), backend);
        opened.add(peer);
        peer.hello(backend, Role.BACKEND, "web-1", "test");
        return peer;
    }

    private RemoteMember admit(Credentials backend) throws Exception {
        RawPeer peer = introduce(backend);
        assertThat(peer.refusal()).isNull();
        return network.loop()
                .submit(() -> network.peer(MemberAddress.uuid(peer.address())))
                .get();
    }

    /** Dials again if the attempt to connect has timed out, which only a busy machine causes. */
    private Outcome dial(MemberNetwork other) {
        return await().until(
                        () -> {
                            network.send(null, other.advertised(), new byte[1], 0, 1);
                            return network.dialResult(other.advertised()).outcome();
                        },
                        outcome -> !Set.of(Outcome.UNKNOWN, Outcome.NO_ANSWER, Outcome.CONNECTED)
                                .contains(outcome));
    }
}
