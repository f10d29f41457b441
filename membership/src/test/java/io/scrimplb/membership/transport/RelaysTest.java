package io.scrimplb.membership.transport;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTimeout;

import io.scrimplb.membership.BrokenLink;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.MembershipSpec;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.TestHeap;
import io.scrimplb.membership.transport.RelayFrame.Type;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.membership.trust.Credentials;
import io.scrimplb.membership.trust.JoinToken;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.RefusingAddress;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Two load balancers that cannot connect to each other, and a backend with a join token that is their relay. */
class RelaysTest {
    /** An idle connection is closed after 60 seconds in any case. */
    private static final Duration BEFORE_IDLE_TIMEOUT = Duration.ofSeconds(30);

    private static final byte[] MESSAGE = "nobody else may read this".getBytes(StandardCharsets.US_ASCII);

    private final ClusterSecret secret = ClusterSecret.generate();
    private final List<AutoCloseable> opened = new ArrayList<>();
    private final List<byte[]> arrived = new CopyOnWriteArrayList<>();
    private final List<RelayFrame> seen = new ArrayList<>();
    private InetSocketAddress nowhere;
    private MemberNetwork one;
    private MemberNetwork two;
    private RawPeer atOne;
    private RawPeer atTwo;
    private volatile UUID viewed;

    /** What the relay makes of each frame from the first load balancer. */
    private Function<RelayFrame, List<RelayFrame>> tamper = List::of;

    @BeforeEach
    void start() throws Exception {
        nowhere = new InetSocketAddress(InetAddress.getLoopbackAddress(), RefusingAddress.portForLater());
        one = loadBalancer();
        two = loadBalancer();
        Credentials token = token();
        atOne = connect(one, token, Role.BACKEND);
        atTwo = connect(two, token, Role.BACKEND);
    }

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable each : opened) {
            each.close();
        }
    }

    @Test
    void relayCannotReadWhatItPassesOn() {
        deliverMessage();

        assertThat(arrived.get(0)).isEqualTo(MESSAGE);
        assertThat(two.peer(id(one)).restricted()).isFalse();
        assertThat(seen)
                .noneMatch(frame -> new String(frame.data(), StandardCharsets.ISO_8859_1).contains("nobody else"));
    }

    @Test
    void relayCannotNameAnotherSender() {
        UUID invented = MemberAddress.id(UUID.randomUUID(), Role.LOAD_BALANCER);
        tamper = frame -> List.of(copy(frame, invented, frame.sequence(), null));

        relayUntil(() -> {
            send();
            return two.refusedConnections() > 0;
        });

        assertThat(two.peer(invented)).isNull();
        assertThat(arrived).isEmpty();
    }

    @Test
    void relayWithATokenCannotSayWhereAMemberIs() throws Exception {
        InetAddress claimed = InetAddress.getByName("192.0.2.1");
        tamper = frame -> List.of(copy(frame, frame.member(), frame.sequence(), claimed));

        deliverMessage();

        assertThat(two.peer(id(one)).remote()).isNull();
    }

    @Test
    @Tag(Part.TIMING)
    void relayCannotRepeatAMessage() {
        deliverMessage();
        tamper = frame -> List.of(frame, copy(frame, frame.member(), frame.sequence() + 1, null));

        send();

        assertTimeout(BEFORE_IDLE_TIMEOUT, () -> relayUntil(() -> two.peer(id(one)) == null));
    }

    @Test
    void relayCannotKeepADeadMemberAliveWithMessagesThatItHasHeldBack() {
        deliverMessage();
        List<RelayFrame> held = new ArrayList<>();
        tamper = frame -> {
            held.add(frame);
            return List.of();
        };
        for (int i = 0; i < 500; i++) {
            send();
        }
        relayUntil(() -> held.size() >= 500);
        one.close();

        // If the held frames kept the member alive, they would run out and the test would fail.
        await().pollInterval(Duration.ofMillis(100)).until(() -> {
            atTwo.frame(Frames.FROM_RELAY, held.remove(0).encode());
            return two.peer(id(one)) == null;
        });
    }

    @Test
    void linkIsNotBrokenWhenTheRelayedHandshakeMerelyEndsAfterTheDirectOne() {
        relayUntil(() -> {
            send();
            return seen.stream().anyMatch(frame -> frame.type() == Type.OPEN);
        });
        one.send(id(two), two.advertised(), MESSAGE, 0, MESSAGE.length);
        await().until(() -> two.peer(id(one)) != null);
        viewed = id(one);
        // Only a direct connection reveals the remote address.
        relayUntil(() -> two.peer(id(one)).remote() == null);

        // The relay has stopped, so the relayed connection remains until it times out.
        List<BrokenLink> reported = new ArrayList<>();
        await().pollInSameThread().until(() -> {
            reported.addAll(two.brokenLinks());
            return two.peer(id(one)).remote() != null;
        });

        assertThat(reported).isEmpty();
    }

    @Test
    void memberWithATokenGetsOnlyAFewFramesPassedOn() throws Exception {
        RawPeer other = connect(one, Credentials.of(secret, null), Role.LOAD_BALANCER);
        long began = System.nanoTime();

        for (int i = 0; i < 2_000; i++) {
            atOne.frame(Frames.TO_RELAY, probe(other));
        }

        int passed = passedOn(atOne, other);
        long millis = Duration.ofNanos(System.nanoTime() - began).toMillis();
        assertThat(passed).isBetween(1, Relays.TOKEN_BURST + (int) (millis / Relays.TOKEN_REFILL_MILLIS) + 1);
    }

    @Test
    void nothingIsPassedFromOneBackendToAnother() throws Exception {
        RawPeer other = connect(one, token(), Role.BACKEND);

        atOne.frame(Frames.TO_RELAY, probe(other));

        assertThat(passedOn(atOne, other)).isZero();
    }

    @Test
    void relayWithATokenOpensOnlyAFewCircuits() throws Exception {
        int tried = 50;
        for (int i = 0; i < tried; i++) {
            UUID member = UUID.randomUUID();
            atOne.frame(Frames.FROM_RELAY, RelayFrame.of(Type.OPEN, member, i).encode());
            // Only a circuit that is not open answers this, with a CLOSE.
            atOne.frame(Frames.FROM_RELAY, RelayFrame.of(Type.DATA, member, i).encode());
        }

        assertThat(framesBeforePong(atOne)).isEqualTo(tried - Relays.MAX_THROUGH_TOKEN);
    }

    @Test
    void memberWithATokenGetsOnlyAFewPingsAnswered() throws Exception {
        assertFewAnswers(i -> atOne.frame(Frames.PING, new byte[0]));
    }

    @Test
    void relayWithATokenGetsOnlyAFewProbesAnswered() throws Exception {
        assertFewAnswers(i -> fromRelay(Type.PROBE, i));
    }

    @Test
    void relayWithATokenGetsOnlyAFewUnknownCircuitsRefused() throws Exception {
        assertFewAnswers(i -> fromRelay(Type.DATA, i));
    }

    @Test
    void relayWithATokenCannotOpenAndCloseCircuitsAllTheTime() throws Exception {
        // Only a circuit that was open answers a CLOSE.
        assertFewAnswers(i -> {
            fromRelay(Type.OPEN, i);
            fromRelay(Type.CLOSE, i);
        });
    }

    private void fromRelay(Type type, int circuit) {
        atOne.frame(Frames.FROM_RELAY, RelayFrame.of(type, id(two), circuit).encode());
    }

    private void assertFewAnswers(IntConsumer ask) throws Exception {
        long began = System.nanoTime();
        IntStream.range(0, 2_000).forEach(ask);

        // Frames keep their order, so a message in each direction marks the end.
        atOne.message(MESSAGE);
        await().until(() -> !arrived.isEmpty());
        one.send(UUID.fromString(MemberAddress.id(atOne.address())), nowhere, MESSAGE, 0, MESSAGE.length);
        int answers = 0;
        while (atOne.next(PATIENCE_MILLIS)[0] != Frames.MESSAGE) {
            answers++;
        }

        long millis = Duration.ofNanos(System.nanoTime() - began).toMillis();
        assertThat(answers)
                .isBetween(
                        1, MemberConnection.ANSWER_BURST + (int) (millis / MemberConnection.ANSWER_REFILL_MILLIS) + 1);
    }

    /** After a long cut, TCP would repeat its packets only every half minute. */
    @Test
    @Tag(Part.TIMING)
    void connectionThatAnswersNothingIsGivenUp() {
        UUID deaf = UUID.fromString(MemberAddress.id(atOne.address()));
        atOne.deaf();

        await().atMost(BEFORE_IDLE_TIMEOUT).until(() -> {
            one.send(deaf, nowhere, MESSAGE, 0, MESSAGE.length);
            return one.peer(deaf) == null;
        });
    }

    @Test
    @Tag(Part.TIMING)
    void malformedRelayFrameEndsItsConnection() throws Exception {
        atOne.frame(Frames.TO_RELAY, new byte[] {-1, 2, 3});

        assertThat(atOne.closes(BEFORE_IDLE_TIMEOUT.toMillis())).isTrue();
    }

    @Test
    void resetLeavesAMemberInDoubtUntilARelayHasLostItToo() throws Exception {
        one.setHeartbeats(BEFORE_IDLE_TIMEOUT.toMillis(), Duration.ofHours(1).toMillis());
        RawPeer peer = connect(one, token(), Role.BACKEND);
        var address = peer.address();
        viewed = UUID.fromString(MemberAddress.id(address));

        peer.reset();
        await().until(() -> one.awaitsRelay(address));

        atOne.frame(Frames.FROM_RELAY, RelayFrame.of(Type.CLOSE, viewed, 0).encode());
        await().until(() -> !one.awaitsRelay(address));
    }

    private static int passedOn(RawPeer from, RawPeer to) throws Exception {
        framesBeforePong(from);
        return framesBeforePong(to);
    }

    /** Frames keep their order, so everything has arrived when a ping is answered. */
    private static int framesBeforePong(RawPeer peer) throws Exception {
        peer.frame(Frames.PING, new byte[0]);
        int count = 0;
        while (peer.next(PATIENCE_MILLIS)[0] != Frames.PONG) {
            count++;
        }
        return count;
    }

    private static byte[] probe(RawPeer to) {
        return RelayFrame.of(Type.PROBE, UUID.fromString(MemberAddress.id(to.address())), 0)
                .encode();
    }

    private void deliverMessage() {
        relayUntil(() -> {
            send();
            return !arrived.isEmpty();
        });
    }

    private void send() {
        one.send(id(two), nowhere, MESSAGE, 0, MESSAGE.length);
    }

    private void relayUntil(Callable<Boolean> condition) {
        await().pollInSameThread().pollInterval(Duration.ofMillis(10)).until(() -> {
            pass(atOne, id(one), tamper, atTwo);
            pass(atTwo, id(two), List::of, atOne);
            return condition.call();
        });
    }

    private void pass(RawPeer from, UUID sender, Function<RelayFrame, List<RelayFrame>> change, RawPeer to)
            throws Exception {
        for (byte[] bytes = from.next(0); bytes != null; bytes = from.next(0)) {
            if (bytes[0] == Frames.TO_RELAY) {
                RelayFrame frame = RelayFrame.decode(Arrays.copyOfRange(bytes, 1, bytes.length));
                seen.add(frame);
                change.apply(copy(frame, sender, frame.sequence(), null))
                        .forEach(changed -> to.frame(Frames.FROM_RELAY, changed.encode()));
            }
        }
    }

    private static RelayFrame copy(RelayFrame frame, UUID member, int sequence, @Nullable InetAddress seenAt) {
        return new RelayFrame(frame.type(), member, frame.circuit(), sequence, seenAt, frame.data());
    }

    private static UUID id(MemberNetwork network) {
        return UUID.fromString(MemberAddress.id(network.address()));
    }

    private Credentials token() {
        return Credentials.of(JoinToken.create(
                secret, Role.BACKEND, Claims.UNLIMITED, Instant.now().plusSeconds(600)));
    }

    private RawPeer connect(MemberNetwork to, Credentials credentials, Role role) throws Exception {
        RawPeer peer = RawPeer.member(to.advertised(), credentials, role, "peer", "test");
        opened.add(peer);
        await().until(() -> to.peer(UUID.fromString(MemberAddress.id(peer.address()))) != null);
        return peer;
    }

    private MemberNetwork loadBalancer() throws Exception {
        MembershipSpec spec = new MembershipSpec(
                "test",
                Role.LOAD_BALANCER,
                "lb",
                InetAddress.getLoopbackAddress(),
                0,
                0,
                null,
                0,
                TestHeap.APPLICATION_BYTES);
        MemberNetwork network = MemberNetwork.open(spec, Credentials.of(secret, null), ProtocolVersions.OWN);
        opened.add(network);
        network.attach(new Recorder());
        return network;
    }

    /** Keeps the load balancers out of the view, so that nobody dials the advertised addresses, which would work. */
    private final class Recorder implements Connections.Events {
        @Override
        public void received(RemoteMember from, byte[] message) {
            arrived.add(message);
        }

        @Override
        public void connected(RemoteMember member) {}

        @Override
        public void lost(RemoteMember member) {}

        @Override
        public void disconnected(RemoteMember member) {}

        @Override
        public List<InetSocketAddress> backendsInView() {
            return List.of();
        }

        @Override
        public boolean isViewed(RemoteMember member) {
            return member.id().equals(viewed);
        }

        @Override
        public @Nullable InetSocketAddress addressInView(UUID member) {
            return null;
        }
    }
}
