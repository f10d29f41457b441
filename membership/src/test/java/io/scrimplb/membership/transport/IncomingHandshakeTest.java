package io.scrimplb.membership.transport;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Named.named;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.membership.trust.Credentials;
import io.scrimplb.membership.trust.TestCredentials;
import io.scrimplb.testing.Hellos;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

class IncomingHandshakeTest {
    private static final String HOST = "a.scrimp";
    private static final String PROTOCOL = ControlCodec.APPLICATION_PROTOCOL;
    private static final int HANDSHAKE = 22;
    private static final int PADDING = 21;
    private static final int CLOSED = -1;

    private final List<EmbeddedChannel> channels = new ArrayList<>();
    private final HandshakeQueue oneThread = new HandshakeQueue(1);
    private final Queue<Runnable> computations = new ArrayDeque<>();
    private final List<String> begun = new ArrayList<>();

    @AfterEach
    void release() {
        channels.forEach(EmbeddedChannel::finishAndReleaseAll);
    }

    private static Hellos valid() {
        return Hellos.valid(HOST, PROTOCOL);
    }

    static Stream<Named<byte[]>> costlyHellos() {
        return Stream.of(
                named("8,000 authorities", valid().emptyAuthorities(8_000).record()),
                named("500 authorities", valid().emptyAuthorities(500).record()),
                named("fragments", valid().emptyAuthorities(500).records(100)),
                named(
                        "signature schemes",
                        valid().extension(50, Hellos.list(2, Hellos.repeat(500, Hellos.numbers(0x0403))))
                                .record()),
                named(
                        "key shares",
                        Hellos.withKeyShares(HOST, PROTOCOL, Hellos.repeat(500, Hellos.numbers(999, 2, 0)))
                                .record()));
    }

    @ParameterizedTest
    @MethodSource("costlyHellos")
    void aCostlyHelloIsNotAnswered(byte[] hello) throws Exception {
        assertThat(answerToLast(hello)).isEqualTo(CLOSED);
    }

    @Test
    void theHelloAfterARetryRequestHasTheSameLimits() throws Exception {
        byte[] first = Hellos.needingRetry(HOST, PROTOCOL).record();

        assertThat(answerToLast(first, valid().record())).isEqualTo(HANDSHAKE);
        assertThat(answerToLast(first, valid().emptyAuthorities(500).record())).isEqualTo(CLOSED);
    }

    @Test
    void aPostQuantumKeyShareFits() throws Exception {
        byte[] share = Hellos.join(Hellos.numbers(0x11ed), Hellos.list(2, new byte[1_665]));

        assertThat(answerToLast(Hellos.withKeyShares(HOST, PROTOCOL, share).record()))
                .isEqualTo(HANDSHAKE);
    }

    static Stream<Arguments> limits() {
        byte[] changeCipherSpec = {20, 3, 3, 0, 1, 1};
        int unpadded = valid().extension(PADDING, new byte[0]).message().length;
        return Stream.of(
                limit("records", 32, count -> Hellos.repeat(count, changeCipherSpec)),
                limit("the highest type of record", 23, type -> new byte[] {(byte) type, 3, 3, 0, 0}),
                limit(
                        "bytes",
                        4_096,
                        size -> valid().extension(PADDING, new byte[size - unpadded])
                                .record()),
                limit(
                        "cipher suites",
                        64,
                        count -> valid().suites(new int[count]).record()),
                limit(
                        "bytes of a list",
                        128,
                        size -> valid().extension(47, new byte[size]).record()),
                limit(
                        "key shares",
                        8,
                        count -> Hellos.withKeyShares(HOST, PROTOCOL, new byte[4 * count])
                                .record()),
                limit("extensions", 32, count -> {
                    Hellos hello = Hellos.hello();
                    IntStream.range(0, count).forEach(i -> hello.extension(1_000 + i, new byte[0]));
                    return hello.record();
                }),
                limit(
                        "hellos in a record",
                        1,
                        count -> Hellos.records(Hellos.repeat(count, valid().message()), 4_096)));
    }

    private static Arguments limit(String name, int most, IntFunction<byte[]> input) {
        return arguments(named(name, input), most);
    }

    @ParameterizedTest
    @MethodSource("limits")
    void inputIsAcceptedUpToItsLimit(IntFunction<byte[]> input, int most) throws Exception {
        var busy = new HandshakeQueue(0);

        connect("192.0.2.1", new IncomingHandshake(busy, Runnable::run, (hello, threads) -> null))
                .writeInbound(Unpooled.wrappedBuffer(input.apply(most)));

        EmbeddedChannel over =
                connect("192.0.2.1", new IncomingHandshake(busy, Runnable::run, (hello, threads) -> null));
        assertThatThrownBy(() -> over.writeInbound(Unpooled.wrappedBuffer(input.apply(most + 1))))
                .isInstanceOf(BadFrameException.class);
    }

    @Test
    void recordsMayArriveInPieces() throws Exception {
        EmbeddedChannel channel = connect(
                "192.0.2.1", new IncomingHandshake(new HandshakeQueue(0), Runnable::run, (hello, threads) -> null));

        for (byte one : Hellos.repeat(2, valid().record())) {
            channel.writeInbound(Unpooled.wrappedBuffer(new byte[] {one}));
        }

        assertThat(channel.isOpen()).isTrue();
    }

    @Test
    void handshakesWaitForAFreeThreadAndAddressesTakeTurns() throws Exception {
        for (String from : List.of("192.0.2.1", "192.0.2.1", "192.0.2.1", "192.0.2.2")) {
            begin(from, valid());
        }

        while (!computations.isEmpty()) {
            finishTheOnlyComputation();
        }

        assertThat(begun).containsExactly("192.0.2.1", "192.0.2.1", "192.0.2.2", "192.0.2.1");
    }

    @Test
    void aRetriedHelloAlsoWaitsButAheadOfNewHandshakes() throws Exception {
        EmbeddedChannel retrying = begin("192.0.2.1", Hellos.needingRetry(HOST, PROTOCOL));
        finishTheOnlyComputation();
        begin("192.0.2.1", valid());
        begin("192.0.2.1", valid());

        retrying.writeInbound(Unpooled.wrappedBuffer(valid().record()));
        finishTheOnlyComputation();

        assertThat(computations).hasSize(1);
        assertThat(begun).hasSize(2);
    }

    private EmbeddedChannel begin(String from, Hellos first) throws Exception {
        Credentials own = TestCredentials.of(ClusterSecret.generate());
        EmbeddedChannel channel =
                connect(from, new IncomingHandshake(oneThread, computations::add, (hello, threads) -> {
                    begun.add(from);
                    return TlsHandshakes.handler(own.serverEngine(List.of(PROTOCOL)), threads);
                }));
        channel.writeInbound(Unpooled.wrappedBuffer(first.record()));
        return channel;
    }

    private void finishTheOnlyComputation() {
        assertThat(computations).hasSize(1);
        computations.remove().run();
        channels.forEach(EmbeddedChannel::runPendingTasks);
    }

    /** Only open connections are limited in number, so the queue must not keep closed ones. */
    @Test
    void aClosedConnectionLeavesTheQueue() throws Exception {
        var queue = new HandshakeQueue(0);
        for (String from : List.of("192.0.2.1", "192.0.2.1", "192.0.2.2")) {
            var handshake = new IncomingHandshake(queue, Runnable::run, (hello, threads) -> {
                begun.add(from);
                return null;
            });
            connect(from, handshake).writeInbound(Unpooled.wrappedBuffer(valid().record()));
        }

        channels.get(0).close();
        queue.computationEnded();

        assertThat(begun).containsExactly("192.0.2.1", "192.0.2.2");
    }

    private EmbeddedChannel connect(String from, IncomingHandshake handshake) throws Exception {
        EmbeddedChannel channel = new EmbeddedChannel(false, false) {
            @Override
            protected SocketAddress remoteAddress0() {
                return new InetSocketAddress(from, 4_242);
            }
        };
        channel.register();
        channel.pipeline().addLast(handshake);
        channels.add(channel);
        return channel;
    }

    private static int answerToLast(byte[]... hellos) throws Exception {
        try (MemberNetwork network = ProtocolDetectorTest.network(true);
                Socket socket = new Socket()) {
            socket.connect(network.advertised());
            socket.setSoTimeout(PATIENCE_MILLIS);
            int answer = CLOSED;
            for (byte[] hello : hellos) {
                answer = Hellos.exchange(socket, hello);
            }
            return answer;
        }
    }
}
