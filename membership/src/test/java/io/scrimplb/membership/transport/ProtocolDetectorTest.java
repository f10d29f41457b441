package io.scrimplb.membership.transport;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.membership.ClusterSockets;
import io.scrimplb.membership.MembershipSpec;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.membership.trust.TestCredentials;
import java.net.InetAddress;
import java.time.Duration;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ProtocolDetectorTest {
    static MemberNetwork network(boolean secured) throws Exception {
        return network(secured, new StoppedClock());
    }

    private static MemberNetwork network(boolean secured, LongSupplier clock) throws Exception {
        var spec =
                new MembershipSpec("test", Role.LOAD_BALANCER, "lb", InetAddress.getLoopbackAddress(), 0, 0, null, 0);
        MemberNetwork network = MemberNetwork.create(
                spec,
                secured ? TestCredentials.of(ClusterSecret.generate()) : null,
                ProtocolVersions.OWN,
                clock,
                ClusterSockets.nio());
        network.bind(spec);
        return network;
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void unknownFirstByteClosesTheConnection(boolean secured) throws Exception {
        try (MemberNetwork network = network(secured)) {
            for (int first : new int[] {1, 20, 23, 'G', 'S', 0x80, 0xff}) {
                try (RawPeer peer = RawPeer.plain(network.advertised())) {
                    peer.bytes((byte) first);
                    assertThat(peer.closesPromptly(3_000))
                            .as("first byte " + first)
                            .isTrue();
                    assertThat(peer.next(0)).isNull();
                }
            }
            assertThat(network.refusedConnections()).isEqualTo(7);
        }
    }

    @Test
    void silentConnectionIsClosedAfterFiveSeconds() throws Exception {
        StoppedClock clock = new StoppedClock();
        try (MemberNetwork network = network(true, clock);
                RawPeer silent = RawPeer.plain(network.advertised());
                RawPeer later = RawPeer.plain(network.advertised())) {
            // Connections are accepted in order, so this refusal shows that the time of the first one is running.
            later.bytes((byte) 0);
            assertThat(later.refusal()).isEqualTo("secret-wanted");

            clock.advance(Duration.ofSeconds(5));
            network.loop().submit(network::sweep).get();
            assertThat(network.refusedConnections()).isEqualTo(1);

            clock.advance(Duration.ofMillis(1));
            assertThat(silent.closes(PATIENCE_MILLIS)).isTrue();
            assertThat(network.refusedConnections()).isEqualTo(2);
        }
    }

    @Test
    void tlsIsRefusedWithoutASecret() throws Exception {
        try (MemberNetwork network = network(false);
                RawPeer peer = RawPeer.plain(network.advertised())) {
            peer.bytes((byte) 22, (byte) 3, (byte) 1);
            assertThat(peer.refusal()).isEqualTo("no-secret");
            assertThat(peer.closesPromptly(3_000)).isTrue();
        }
    }

    @Test
    void plainFrameIsRefusedWithASecret() throws Exception {
        try (MemberNetwork network = network(true);
                RawPeer peer = RawPeer.plain(network.advertised())) {
            peer.bytes((byte) 0);
            assertThat(peer.refusal()).isEqualTo("secret-wanted");
            assertThat(peer.closesPromptly(3_000)).isTrue();
        }
    }

    @Test
    void handshakeOver32KilobytesIsClosed() throws Exception {
        try (MemberNetwork network = network(true);
                RawPeer peer = RawPeer.plain(network.advertised())) {
            // A record that never becomes complete is not seen by the TLS library.
            byte[] record = new byte[32_769];
            System.arraycopy(new byte[] {21, 3, 3, -1, -1}, 0, record, 0, 5);
            peer.bytes(record);
            assertThat(peer.closesPromptly(3_000)).isTrue();
            assertThat(network.refusedConnections()).isEqualTo(1);
        }
    }

    @Test
    void bytesMayArriveOneByOne() throws Exception {
        try (MemberNetwork network = network(false);
                RawPeer peer = RawPeer.plain(network.advertised())) {
            byte[] hello = ControlCodec.encode(new ControlMessage.Hello(
                    ProtocolVersions.OWN,
                    "other",
                    new ControlMessage.Self(
                            MemberAddress.id(new java.util.UUID(1, 2), Role.BACKEND),
                            Role.BACKEND,
                            "web-1",
                            network.advertised())));
            peer.bytes((byte) 0, (byte) 0, (byte) (hello.length + 1 >> 8), (byte) (hello.length + 1), (byte) 1);
            for (byte one : hello) {
                peer.bytes(one);
                peer.flushed();
            }
            assertThat(peer.refusal()).isEqualTo("other-cluster");
        }
    }
}
