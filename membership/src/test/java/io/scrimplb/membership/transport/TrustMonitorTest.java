package io.scrimplb.membership.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.Channel;
import io.netty.channel.embedded.EmbeddedChannel;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.CredentialRef;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.PortRange;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.TrustPort;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.membership.trust.Credentials;
import io.scrimplb.membership.trust.JoinToken;
import io.scrimplb.membership.trust.MachineKey;
import io.scrimplb.membership.trust.SecretException;
import io.scrimplb.membership.trust.TestCredentials;
import io.scrimplb.membership.trust.TrustException;
import io.scrimplb.membership.trust.VerifiedMember;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a revocation and a change of the secret do to connections and tunnels that are already open. */
final class TrustMonitorTest {
    private static final String CREDENTIAL = "a".repeat(32);
    private static final Claims BLOGS = new Claims(List.of("*.example.com"), List.of(PortRange.of(443)));

    private final ClusterSecret secret = ClusterSecret.generate();
    private final ClusterSecret next = ClusterSecret.generate();
    private final Credentials own = TestCredentials.of(secret);
    private final TrustMonitor monitor = new TrustMonitor(own);
    private final List<EmbeddedChannel> channels = new ArrayList<>();
    private long now = Long.MAX_VALUE - 4;

    private record Peer(Credentials credentials, MemberConnection connection, Channel tunnel) {
        List<Boolean> connectionAndTunnelAreOpen() {
            return List.of(connection.open(), tunnel.isOpen());
        }
    }

    @AfterEach
    void release() {
        channels.forEach(EmbeddedChannel::finishAndReleaseAll);
    }

    @Test
    void revocationClosesTheConnectionAndTheTunnelOfThatCredentialOnly() throws Exception {
        Peer revoked = connect(backend(secret, CREDENTIAL));
        Peer other = connect(backend(secret, "b".repeat(32)));

        own.setRevocationCheck(CREDENTIAL::equals);
        sweepAfter(Duration.ZERO);

        assertThat(revoked.connectionAndTunnelAreOpen()).containsOnly(false);
        assertThat(other.connectionAndTunnelAreOpen()).containsOnly(true);
    }

    @Test
    void revocationClosesATunnelThatHasOutlivedItsConnection() throws Exception {
        Peer peer = connect(backend(secret, CREDENTIAL));
        peer.connection().abort();
        sweepAfter(Duration.ZERO);
        sweepAfter(Duration.ofDays(1));
        assertThat(peer.tunnel().isOpen()).isTrue();

        own.setRevocationCheck(CREDENTIAL::equals);
        sweepAfter(Duration.ZERO);

        assertThat(peer.tunnel().isOpen()).isFalse();
        assertThat(monitor.isIdle()).isTrue();
    }

    @Test
    void aConnectedMemberHasTheCredentialAndTheClaimsOfItsCertificate() throws Exception {
        Peer peer = connect(backend(secret, CREDENTIAL));
        Member member = MemberAddress.decode(peer.connection().peer().address()).orElseThrow();
        var proof = new TrustPort.Proof(new CredentialRef(CREDENTIAL, secret.fingerprint()), BLOGS);

        assertThat(monitor.proofOf(member)).contains(proof);
        sweepAfter(Duration.ZERO);
        assertThat(monitor.proofOf(member)).contains(proof);

        peer.connection().abort();
        sweepAfter(Duration.ZERO);
        assertThat(monitor.proofOf(member)).isEmpty();
    }

    @Test
    void aMemberWithTheOldSecretIsDisconnectedAfterTenSeconds() throws Exception {
        Peer peer = connect(backend(secret, CREDENTIAL));
        sweepAfter(Duration.ofDays(1));

        changeSecret();
        sweepAfter(Duration.ofSeconds(10));
        assertThat(peer.connectionAndTunnelAreOpen()).containsOnly(true);

        sweepAfter(Duration.ofMillis(1));
        assertThat(peer.connectionAndTunnelAreOpen()).containsOnly(false);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aMemberThatRenewsItsCertificateStaysButKeepsNobodyElseConnected(boolean renewsFirst) throws Exception {
        Peer renewing = connect(backend(secret, CREDENTIAL));
        Peer other = connect(backend(secret, CREDENTIAL));

        if (renewsFirst) {
            renew(renewing, CREDENTIAL);
            changeSecret();
        } else {
            changeSecret();
            renew(renewing, CREDENTIAL);
        }
        sweepAfter(Duration.ofMinutes(1));

        assertThat(renewing.connectionAndTunnelAreOpen()).containsOnly(true);
        assertThat(other.connectionAndTunnelAreOpen()).containsOnly(false);
    }

    @Test
    void theNewCertificateOfAnotherMemberIsNoRenewal() throws Exception {
        Peer peer = connect(backend(secret, CREDENTIAL));
        changeSecret();

        monitor.recordChain(
                peer.connection(), Credentials.of(backend(next, CREDENTIAL)).chain());
        sweepAfter(Duration.ofMinutes(1));

        assertThat(peer.connectionAndTunnelAreOpen()).containsOnly(false);
    }

    @Test
    void aMemberCannotEvadeItsRevocationByShowingAnotherCredential() throws Exception {
        Peer peer = connect(backend(secret, CREDENTIAL));
        changeSecret();
        renew(peer, "b".repeat(32));

        own.setRevocationCheck(CREDENTIAL::equals);
        sweepAfter(Duration.ZERO);

        assertThat(peer.connectionAndTunnelAreOpen()).containsOnly(false);
    }

    @Test
    void aBackendCannotMakeUsAskItsAddressForANewSecret() throws Exception {
        List<InetSocketAddress> asked = new ArrayList<>();
        monitor.onUnknownAuthority(asked::add);

        renew(connect(backend(secret, CREDENTIAL)), CREDENTIAL);
        assertThat(asked).isEmpty();

        Peer loadBalancer = connect(TestCredentials.of(secret), Role.LOAD_BALANCER);
        sweepAfter(Duration.ZERO);
        assertThat(asked).isEmpty();
        monitor.recordChain(loadBalancer.connection(), TestCredentials.of(next).chain());
        sweepAfter(Duration.ZERO);
        assertThat(asked).containsExactly(loadBalancer.connection().peer().advertised());
    }

    @Test
    void peersGetOurNewCertificateOnce() throws Exception {
        connect(backend(secret, CREDENTIAL));
        Queue<Object> sent = channels.get(0).outboundMessages();
        sweepAfter(Duration.ZERO);
        assertThat(sent).isEmpty();

        changeSecret();
        sweepAfter(Duration.ZERO);

        assertThat(sent).hasSize(1);
    }

    private static JoinToken backend(ClusterSecret issuer, String credential) throws SecretException {
        MachineKey key = MachineKey.generate();
        return JoinToken.of(key, JoinToken.certify(issuer, key.publicKey(), BLOGS, credential));
    }

    private Peer connect(JoinToken token) throws TrustException {
        return connect(Credentials.of(token), Role.BACKEND);
    }

    private Peer connect(Credentials credentials, Role role) throws TrustException {
        VerifiedMember proof = own.verify(credentials.chain());
        var self = new ControlMessage.Self(
                MemberAddress.id(proof.memberId(), role), role, "peer", new InetSocketAddress("192.0.2.1", 9_999));
        MemberConnection connection = new MemberConnection(new RefusalLog(), null, () -> now);
        connection.attach(newChannel());
        connection.opened(RemoteMember.of(self, proof.grant(), proof.credential(), null));
        monitor.opened(connection, proof, own.generation());
        Channel tunnel = newChannel();
        monitor.tunnelOpened(tunnel, proof);
        return new Peer(credentials, connection, tunnel);
    }

    private Channel newChannel() {
        EmbeddedChannel channel = new EmbeddedChannel();
        channels.add(channel);
        return channel;
    }

    private void changeSecret() {
        own.use(next, List.of(secret), "");
        sweepAfter(Duration.ZERO);
    }

    private void renew(Peer peer, String credential) throws SecretException {
        peer.credentials().use(backend(next, credential));
        monitor.recordChain(peer.connection(), peer.credentials().chain());
        sweepAfter(Duration.ZERO);
    }

    private void sweepAfter(Duration time) {
        now += time.toNanos();
        monitor.sweep(now);
    }
}
