package io.scrimplb.proxy.behaviour;

import static io.scrimplb.testing.Patience.NEVER;
import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufAllocatorMetricProvider;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.handler.codec.http3.DefaultHttp3Headers;
import io.netty.handler.codec.http3.DefaultHttp3HeadersFrame;
import io.netty.handler.codec.quic.QuicSslContext;
import io.netty.handler.codec.quic.QuicStreamChannel;
import io.netty.handler.codec.quic.QuicStreamResetException;
import io.netty.handler.codec.quic.QuicStreamType;
import io.scrimplb.proxy.h3.Http3Port;
import io.scrimplb.proxy.partners.BodyBytes;
import io.scrimplb.proxy.partners.DatagramPath;
import io.scrimplb.proxy.partners.FirstPackets;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.QuicPeer;
import io.scrimplb.proxy.partners.TestAuthority;
import io.scrimplb.proxy.spec.TlsSpec;
import io.scrimplb.proxy.telemetry.DropReason;
import io.scrimplb.proxy.telemetry.HandshakeResult;
import io.scrimplb.proxy.telemetry.ListenerCounters;
import io.scrimplb.proxy.transport.loop.Footprint;
import io.scrimplb.proxy.transport.loop.MemoryBudget;
import io.scrimplb.proxy.transport.loop.MemoryBudget.Area;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Clients that turn QUIC or Netty's codecs against the proxy, or against somebody else. */
final class QuicAbuseTest {
    private static final String SECURE = "secure";
    private static final String HOST = "app.example";
    private static final int LARGE = 1_000_000;
    private static final int RETRY_PACKET = 0xf0;

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture().loops(1);

    private final CompletableFuture<Void> release = new CompletableFuture<>();
    private InetSocketAddress endpoint;

    @BeforeEach
    void serve() {
        Assumptions.assumeTrue(Http3Port.missing() == null, Http3Port.missing());
        HttpEndpoint app = proxy.with(HttpEndpoint.start(exchange -> {
            if (exchange.target().equals("/large")) {
                release.join();
                exchange.raw("HTTP/1.1 200 OK\r\nContent-Length: " + LARGE + "\r\n\r\n");
                BodyBytes.write(exchange.out(), 1, LARGE);
            } else {
                exchange.send(200, BodyBytes.digest(exchange.body()));
            }
        }));
        endpoint = app.address();
        proxy.start(spec(0));
    }

    /** @param names how many further names enlarge the certificate, by about 30 bytes each */
    private SpecBuilder spec(int names) {
        String[] all = Stream.concat(
                        Stream.of(HOST), IntStream.range(0, names).mapToObj(i -> "another-long-name-" + i + ".example"))
                .toArray(String[]::new);
        return SpecBuilder.bare()
                .https(SECURE, SpecBuilder.anyPort())
                .upstream("app", endpoint)
                .route(SECURE, HOST, "/", "app")
                .clientHeader(NEVER)
                .tls(new TlsSpec(List.of(TestAuthority.SHARED.ec(all)), List.of(), List.of(), true, true));
    }

    @AfterEach
    void letGo() {
        release.complete(null);
    }

    private QuicPeer client(InetSocketAddress at) throws InterruptedException {
        return proxy.with(new QuicPeer(at, HOST));
    }

    private ListenerCounters counters() {
        return proxy.server().traffic().listeners().iterator().next();
    }

    private void send(DatagramSocket from, byte[] datagram) throws IOException {
        from.send(new DatagramPacket(datagram, datagram.length, proxy.address(SECURE)));
    }

    @Test
    void aHandshakeCannotPileUpPiecesBehindAGap() throws Exception {
        FirstPackets packets = new FirstPackets();
        AtomicInteger offset = new AtomicInteger();
        try (DatagramSocket stranger = new DatagramSocket()) {
            await().pollInterval(Duration.ofMillis(2)).until(() -> {
                ByteBuffer frames = ByteBuffer.allocate(FirstPackets.FRAME_BYTES);
                while (frames.hasRemaining()) {
                    // CRYPTO with one byte, below the offset at which quiche would end the connection.
                    frames.put((byte) 6)
                            .putShort((short) (0x4001 + offset.getAndIncrement() % 16_000))
                            .put((byte) 1)
                            .put((byte) 0);
                }
                send(stranger, packets.next(frames.array()));
                return counters().handshakes(HandshakeResult.MALFORMED) > 0;
            });
        }
    }

    /** Sends the first packet of a new connection, and returns whether the proxy asks for proof of the address. */
    private boolean isAskedForProof(byte... frames) throws Exception {
        DatagramSocket stranger = proxy.with(new DatagramSocket());
        stranger.connect(proxy.address(SECURE));
        stranger.setSoTimeout(PATIENCE_MILLIS);
        send(stranger, new FirstPackets().next(Arrays.copyOf(frames, FirstPackets.FRAME_BYTES)));
        byte[] answer = new byte[2_000];
        stranger.receive(new DatagramPacket(answer, answer.length));
        return (answer[0] & RETRY_PACKET) == RETRY_PACKET;
    }

    @Test
    void aHandshakeHasTenSeconds() throws Exception {
        proxy.swap(spec(0).defaultTimeouts());
        // CRYPTO with the first byte of a ClientHello.
        assertThat(isAskedForProof(new byte[] {6, 0, 1, 1})).isFalse();

        proxy.assertExpiresAfter(Duration.ofSeconds(10), () -> counters().handshakes(HandshakeResult.TIMEOUT) == 1);
    }

    @Test
    void fiftyHandshakesASecondMayBeginWithoutProofOfTheirAddress() throws Exception {
        byte[] firstByteOfHello = {6, 0, 1, 1};
        // Ends each handshake, so that the limit for concurrent ones does not apply.
        proxy.swap(spec(0).clientHeader(Duration.ofMillis(1)));
        proxy.step(Duration.ofSeconds(1));
        for (int i = 0; i < 50; i++) {
            assertThat(isAskedForProof(firstByteOfHello)).as("handshake %d", i).isFalse();
            proxy.step(Duration.ofMillis(2));
        }

        proxy.stepJustShortOf(Duration.ofMillis(900));
        assertThat(isAskedForProof(firstByteOfHello)).isTrue();
        proxy.stepOverLimit();
        assertThat(isAskedForProof(firstByteOfHello)).isFalse();
    }

    @Test
    void oneStrangersUnfinishedHandshakesLeaveRoomForOthers() throws Exception {
        leaveHeapForHandshakes(16);

        for (int i = 0; i < 12; i++) {
            beginHandshake("127.0.0.9");
        }

        assertThat(client(proxy.address(SECURE)).get(HOST, "/").status()).isEqualTo(200);
        assertThat(counters().dropped(DropReason.LIMIT)).isPositive();
    }

    @Test
    void unfinishedHandshakesOfManyStrangersAreEndedBeyondAThirdOfTheMemory() throws Exception {
        leaveHeapForHandshakes(16);

        for (int i = 0; i < 7; i++) {
            beginHandshake("127.0.0." + (10 + i));
        }

        await().until(() -> counters().handshakes(HandshakeResult.CROWDED_OUT) == 2);
    }

    private void leaveHeapForHandshakes(int count) {
        MemoryBudget budget = proxy.server().memory();
        budget.reserveHeap(budget.limit(Area.HEAP) - (long) count * (Footprint.QUIC + Footprint.QUIC_HANDSHAKE));
    }

    private void beginHandshake(String from) throws Exception {
        // CRYPTO with the first byte of a ClientHello, and padding.
        byte[] frames = Arrays.copyOf(new byte[] {6, 0, 1, 1}, FirstPackets.FRAME_BYTES);
        send(proxy.with(new DatagramSocket(new InetSocketAddress(from, 0))), new FirstPackets().next(frames));
    }

    /** Anybody who has seen early data could send it again, and with it a request that is not safe to repeat. */
    @Test
    void aReturningClientIsNotOfferedEarlyData() throws Exception {
        QuicSslContext sessions = QuicPeer.tls().earlyData(true).build();

        for (int visit = 0; visit < 2; visit++) {
            QuicPeer client = proxy.with(new QuicPeer(proxy.address(SECURE), HOST, sessions));

            assertThat(client.get(HOST, "/").status()).isEqualTo(200);
            assertThat(client.hadEarlyData()).isFalse();
        }
    }

    @Test
    void aDownloadCannotBeAimedAtSomebodyElse() throws Exception {
        DatagramPath path = proxy.with(new DatagramPath(proxy.address(SECURE)));
        client(path.address()).get(HOST, "/large");
        await().until(() -> proxy.server().activeExchanges() == 1);
        byte[] last = await().until(path::lastOfClient, datagram -> datagram[0] >= 0);
        path.close();
        // The connection's ID, and nothing that can be decrypted.
        byte[] forged = Arrays.copyOf(last, 60);

        forged[30]++;

        try (DatagramChannel victim = DatagramChannel.open().bind(new InetSocketAddress("127.0.0.9", 0))) {
            send(victim.socket(), forged);
            release.complete(null);

            await().until(() -> counters().dropped(DropReason.REFUSED) > 0);
            ByteBuffer got = ByteBuffer.allocate(LARGE);
            victim.configureBlocking(false);
            while (victim.receive(got) != null) {
                assertThat(got.position()).isLessThanOrEqualTo(3 * forged.length);
            }
        }
        // Ends the request, whose client is gone.
        proxy.server().ban(InetAddress::isLoopbackAddress, 0);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 80, 400})
    @Tag(Part.TIMING)
    void aFirstPacketIsAnsweredWithAtMostThreeTimesItsSize(int names) throws Exception {
        proxy.swap(spec(names).revision(2));
        try (DatagramSocket recorder = new DatagramSocket(0, InetAddress.getLoopbackAddress());
                DatagramSocket victim = new DatagramSocket(new InetSocketAddress("127.0.0.9", 0))) {
            client((InetSocketAddress) recorder.getLocalSocketAddress());
            int sent = 0;
            for (byte[] datagram : receiveAll(recorder, 300)) {
                send(victim, datagram);
                sent += datagram.length;
            }

            int atOnce = receiveAll(victim, 300).stream()
                    .mapToInt(datagram -> datagram.length)
                    .sum();
            int repeated = receiveAll(victim, 3_000).stream()
                    .mapToInt(datagram -> datagram.length)
                    .sum();

            assertThat(atOnce).isGreaterThan(names < 400 ? 0 : 2 * sent);
            assertThat(atOnce + repeated).isLessThanOrEqualTo(3 * sent);
        }
    }

    private static List<byte[]> receiveAll(DatagramSocket socket, int silenceMillis) throws IOException {
        List<byte[]> all = new ArrayList<>();
        DatagramPacket packet = new DatagramPacket(new byte[2_000], 2_000);
        socket.setSoTimeout(3_000);
        try {
            while (true) {
                socket.receive(packet);
                all.add(Arrays.copyOf(packet.getData(), packet.getLength()));
                socket.setSoTimeout(silenceMillis);
            }
        } catch (SocketTimeoutException silent) {
            return all;
        }
    }

    @Test
    void aCertificateBeyondThatLimitReachesAnHonestClient() throws Exception {
        proxy.swap(spec(1_500).revision(2));

        assertThat(client(proxy.address(SECURE)).get(HOST, "/").status()).isEqualTo(200);
    }

    @Test
    @Tag(Part.SLOW)
    void fastScrollingLosesNoOtherRequest() throws Exception {
        QuicPeer client = client(proxy.address(SECURE));
        QuicPeer.Call waiting = client.get(HOST, "/large");
        for (int i = 0; i < 900; i++) {
            client.awaitCredit().open("POST", HOST, "/").cancel();
        }
        release.complete(null);

        assertThat(waiting.body()).hasSize(LARGE);
    }

    @Test
    void aBodyThatIsCutOffIsNoWholeRequest() throws Exception {
        QuicPeer client = client(proxy.address(SECURE));
        QuicPeer.Call inFrame = client.open("POST", HOST, "/");
        QuicPeer.Call byTrailer = client.open("POST", HOST, "/", "content-length", "9");

        // DATA announces nine bytes, and has one.
        inFrame.stream()
                .pipeline()
                .firstContext()
                .writeAndFlush(Unpooled.wrappedBuffer(new byte[] {0, 9, 1}))
                .await();
        byTrailer.send(new byte[1]);
        byTrailer.stream()
                .writeAndFlush(new DefaultHttp3HeadersFrame(new DefaultHttp3Headers().add("content-length", "1")))
                .await();

        assertThatThrownBy(inFrame.end()::body).hasCauseInstanceOf(QuicStreamResetException.class);
        assertThatThrownBy(byTrailer.end()::body).hasCauseInstanceOf(QuicStreamResetException.class);
    }

    @Test
    @Tag(Part.SLOW)
    void aStreamOfInvalidInstructionsIsNotKept() throws Exception {
        QuicStreamChannel encoder = client(proxy.address(SECURE))
                .connection()
                .createStream(QuicStreamType.UNIDIRECTIONAL, null)
                .get();
        byte[] instructions = new byte[16 * 1024];
        Arrays.fill(instructions, (byte) 0xff);
        // The type of QPACK's encoder stream. Entries for a table that does not exist follow.
        encoder.writeAndFlush(Unpooled.wrappedBuffer(new byte[] {2})).sync();
        long before = bufferBytes();

        // The proxy may also end the connection.
        for (int sent = 0; sent < 16 * LARGE && encoder.parent().isActive(); sent += instructions.length) {
            encoder.writeAndFlush(Unpooled.wrappedBuffer(instructions)).await();
        }

        assertThat(bufferBytes() - before).isLessThan(8 * LARGE);
    }

    private static long bufferBytes() {
        return ((ByteBufAllocatorMetricProvider) ByteBufAllocator.DEFAULT)
                        .metric()
                        .usedDirectMemory()
                + UnpooledByteBufAllocator.DEFAULT.metric().usedDirectMemory();
    }
}
