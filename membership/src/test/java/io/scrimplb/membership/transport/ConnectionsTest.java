package io.scrimplb.membership.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.embedded.EmbeddedChannel;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.CredentialRef;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.Grant;
import io.scrimplb.testing.TestClock;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The limits on the number, the time and the frames of connections, in a cluster without a secret. */
final class ConnectionsTest {
    private static final InetSocketAddress ADDRESS = new InetSocketAddress("192.0.2.1", 9_999);
    private static final ControlMessage.Self OWN = self(5);
    private static final ControlMessage.Self PEER = self(1);

    private final StoppedClock clock = new StoppedClock();
    private final Connections connections = new Connections(OWN.id(), () -> {});
    private final ConnectionFactory factory = new ConnectionFactory(
            connections,
            new JoinPolicy("test", ProtocolVersions.OWN, () -> OWN, new TestClock()),
            new TlsHandshakes(null),
            Optional.empty(),
            null);
    private final List<Wire> wires = new ArrayList<>();
    private final List<Integer> receivedSizes = new ArrayList<>();
    private boolean inView;

    /** A connection whose peer is played by the test. */
    private final class Wire extends EmbeddedChannel {
        boolean stalled;

        Wire(boolean dialled) throws Exception {
            super(false, false);
            var connection = new MemberConnection(connections.refusals(), dialled ? ADDRESS : null, clock);
            factory.addHandlers(this, connection);
            if (dialled) {
                connections.addOutgoing(connection);
            } else {
                connections.accepted(connection, ADDRESS.getAddress());
            }
            register();
            wires.add(this);
        }

        @Override
        protected void doWrite(ChannelOutboundBuffer output) throws Exception {
            if (!stalled) {
                super.doWrite(output);
            }
        }

        Wire receive(byte kind, byte[] content) {
            writeInbound(Frames.encode(alloc(), kind, content, 0, content.length));
            return this;
        }

        Wire receive(ControlMessage message) {
            return receive(Frames.CONTROL, ControlCodec.encode(message));
        }

        Wire receiveHeader(int length, int kind) {
            writeInbound(Unpooled.buffer().writeInt(length).writeByte(kind));
            return this;
        }
    }

    @BeforeEach
    void listen() {
        connections.attach(new Connections.Events() {
            @Override
            public void received(RemoteMember from, byte[] message) {
                receivedSizes.add(message.length);
            }

            @Override
            public void connected(RemoteMember member) {}

            @Override
            public void disconnected(RemoteMember member, boolean orderly) {}

            @Override
            public boolean isViewed(RemoteMember member) {
                return inView;
            }
        });
    }

    @AfterEach
    void release() {
        wires.forEach(Wire::finishAndReleaseAll);
    }

    @Test
    void the257thUnfinishedHandshakeDisplacesTheOldestSilentConnection() throws Exception {
        Wire begun = new Wire(false).receiveHeader(100, Frames.CONTROL);
        incoming();
        new Wire(false).receiveHeader(100, Frames.CONTROL).close();
        Wire oldestSilent = new Wire(false);
        for (int i = 2; i < 256; i++) {
            new Wire(false);
        }
        wires.removeIf(wire -> !wire.isOpen());
        assertThat(wires).hasSize(257).contains(begun);

        new Wire(false);

        assertThat(wires).filteredOn(wire -> !wire.isOpen()).containsExactly(oldestSilent);
    }

    @Test
    void aMembersFifthConnectionClosesItsFirst() throws Exception {
        for (int i = 0; i < 5; i++) {
            incoming();
        }

        assertThat(wires).map(Wire::isOpen).containsExactly(false, true, true, true, true);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aHandshakeMayTakeFiveSecondsEvenIfBytesKeepArriving(boolean dialled) throws Exception {
        Wire wire = new Wire(dialled);
        sweepAfter(Duration.ofSeconds(4));

        wire.receiveHeader(100, Frames.CONTROL);

        assertClosesJustAfter(Duration.ofSeconds(1), wire);
    }

    @Test
    void aPeerHasTwoSecondsToReadItsRefusal() throws Exception {
        Wire wire = new Wire(false);
        wire.stalled = true;
        sweepAfter(Duration.ofSeconds(1));

        wire.receive(new ControlMessage.Hello(ProtocolVersions.OWN, "other", PEER));

        assertClosesJustAfter(Duration.ofSeconds(2), wire);
    }

    @Test
    void aMemberHasTwoSecondsToReadOurGoodbye() throws Exception {
        Wire wire = incoming();
        wire.stalled = true;

        connections.with(PEER.id()).closeOrderly();

        assertClosesJustAfter(Duration.ofSeconds(2), wire);
    }

    @Test
    void aPeerOutsideTheViewIsDisconnectedAfterTenSecondsOfSilence() throws Exception {
        Wire wire = incoming();
        inView = true;
        sweepAfter(Duration.ofHours(1));
        assertThat(wire.isOpen()).isTrue();

        inView = false;
        wire.receive(Frames.MESSAGE, new byte[1]);

        assertClosesJustAfter(Duration.ofSeconds(10), wire);
    }

    @Test
    void theMemberWithTheHigherIdClosesItsDuplicateConnectionAfterFiveSeconds() throws Exception {
        Wire theirs = incoming();
        Wire ours = new Wire(true).receive(new ControlMessage.Welcome(ProtocolVersions.OWN.greatest(), PEER, null));

        assertClosesJustAfter(Duration.ofMillis(4_999), ours);
        assertThat(theirs.isOpen()).isTrue();
    }

    @Test
    void anIntroductionMayHaveEightKilobytes() throws Exception {
        assertThat(new Wire(false).receiveHeader(8_192, Frames.CONTROL).isOpen())
                .isTrue();
        assertThat(new Wire(false).receiveHeader(8_193, Frames.CONTROL).isOpen())
                .isFalse();
    }

    @Test
    void aMessageMayHave256Kilobytes() throws Exception {
        assertThat(incoming().receive(Frames.MESSAGE, new byte[262_143]).isOpen())
                .isTrue();
        assertThat(receivedSizes).containsExactly(262_143);

        for (int length : new int[] {262_145, Integer.MAX_VALUE, 0, -1}) {
            assertThat(incoming().receiveHeader(length, Frames.MESSAGE).isOpen())
                    .as("%d bytes", length)
                    .isFalse();
        }
    }

    @Test
    void aFrameOutOfPlaceClosesTheConnectionAndIsNotDelivered() throws Exception {
        var welcome = new ControlMessage.Welcome(ProtocolVersions.OWN.greatest(), PEER, null);
        var hello = new ControlMessage.Hello(ProtocolVersions.OWN, "test", self(2));

        new Wire(false).receiveHeader(20, Frames.MESSAGE);
        new Wire(false).receive(welcome);
        new Wire(true).receive(hello);
        new Wire(true).receive(welcome).receive(welcome);
        incoming().receive(hello);
        incoming().receiveHeader(20, 3);

        assertThat(wires).map(Wire::isOpen).containsOnly(false);
        assertThat(receivedSizes).isEmpty();
    }

    @Test
    void nothingIsAcceptedFromAPeerThatWasRefused() throws Exception {
        Wire wire = new Wire(false);
        wire.stalled = true;
        byte[] wrong = ControlCodec.encode(new ControlMessage.Hello(ProtocolVersions.OWN, "other", PEER));
        byte[] right = ControlCodec.encode(new ControlMessage.Hello(ProtocolVersions.OWN, "test", PEER));

        wire.writeInbound(Unpooled.wrappedBuffer(
                Frames.encode(wire.alloc(), Frames.CONTROL, wrong, 0, wrong.length),
                Frames.encode(wire.alloc(), Frames.CONTROL, right, 0, right.length)));

        assertThat(connections.with(PEER.id())).isNull();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void onlyAMemberWithTheSecretGetsTheMessagesForTheAddressThatItAdvertises(boolean hasSecret) {
        Grant token = new Grant(Optional.of(Role.BACKEND), Claims.UNLIMITED, Optional.empty());
        var connection = new MemberConnection(connections.refusals(), null, clock);
        connection.opened(RemoteMember.of(PEER, hasSecret ? Grant.FULL : token, CredentialRef.NONE, null));

        connections.opened(connection);

        assertThat(connections.at(ADDRESS)).isSameAs(hasSecret ? connection : null);
        assertThat(connections.at(new InetSocketAddress("192.0.2.2", 9_999))).isNull();
    }

    private static ControlMessage.Self self(int number) {
        return new ControlMessage.Self(new UUID(0, number), Role.BACKEND, "web", ADDRESS);
    }

    private Wire incoming() throws Exception {
        return new Wire(false).receive(new ControlMessage.Hello(ProtocolVersions.OWN, "test", PEER));
    }

    private void assertClosesJustAfter(Duration limit, Wire wire) {
        sweepAfter(limit);
        assertThat(wire.isOpen()).as("open after %s", limit).isTrue();
        sweepAfter(Duration.ofMillis(1));
        assertThat(wire.isOpen()).as("open a millisecond later").isFalse();
    }

    private void sweepAfter(Duration time) {
        clock.advance(time);
        connections.sweep(clock.getAsLong());
        wires.forEach(Wire::runPendingTasks);
    }
}
