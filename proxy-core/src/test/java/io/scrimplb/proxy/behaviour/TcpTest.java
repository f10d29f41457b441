package io.scrimplb.proxy.behaviour;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static io.scrimplb.testing.Patience.PROMPTLY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.ProxyOptions.Transport;
import io.scrimplb.proxy.partners.AcceptingSocket;
import io.scrimplb.proxy.partners.BodyBytes;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.SilentAddress;
import io.scrimplb.proxy.partners.TcpEchoEndpoint;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.QueueSpec;
import io.scrimplb.proxy.telemetry.AccessRecord;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.RefusingAddress;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Raw TCP sessions. All bytes arrive, and each direction ends separately. */
class TcpTest {
    private static final long SEED = 11;

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private final TcpEchoEndpoint echo = proxy.with(new TcpEchoEndpoint());

    private RawClient connect() {
        return proxy.with(RawClient.connect(proxy.address("raw")));
    }

    private AcceptingSocket endpoint(AcceptingSocket.ConnectionHandler handler) {
        return proxy.with(AcceptingSocket.start("TcpTest endpoint", handler));
    }

    @EveryTransport
    void bytesGoBothWays(Transport transport) throws Exception {
        proxy.on(transport).start(SpecBuilder.tcpTo(echo.address()));
        RawClient client = connect();

        for (int i = 0; i < 20; i++) {
            client.send("hello\0\r\n\u00ff" + i % 10);
            assertThat(client.exactText(10)).isEqualTo("hello\0\r\n\u00ff" + i % 10);
        }
        assertThat(proxy.server().activeExchanges()).isEqualTo(1);
    }

    @Test
    void allowLetsItsClientsIn() throws Exception {
        proxy.start(SpecBuilder.tcpTo(echo.address()).filters(new AllowSpec(List.of("127.0.0.0/8", "::1"))));
        RawClient client = connect();

        client.send("hello");

        assertThat(client.exactText(5)).isEqualTo("hello");
    }

    @Test
    void allowKeepsOtherClientsFromTheEndpoint() throws Exception {
        AcceptingSocket greeting =
                endpoint((socket, number) -> socket.getOutputStream().write('!'));
        proxy.start(SpecBuilder.tcpTo(greeting.address()).filters(new AllowSpec(List.of("203.0.113.0/24"))));

        try (Socket client = new Socket(
                proxy.address("raw").getAddress(), proxy.address("raw").getPort())) {
            assertThat(client.getInputStream().read()).isEqualTo(-1);
        }
    }

    @Test
    void anEndpointThatSpeaksFirstIsHeard() throws Exception {
        AcceptingSocket greeting = endpoint((socket, number) -> {
            socket.getOutputStream().write("220 ready\r\n".getBytes(java.nio.charset.StandardCharsets.ISO_8859_1));
            socket.getInputStream().read();
        });
        proxy.start(SpecBuilder.tcpTo(greeting.address()));

        assertThat(connect().exactText(11)).isEqualTo("220 ready\r\n");
    }

    @EveryTransport
    void aClientThatHasEndedItsDirectionStillHears(Transport transport) throws Exception {
        AcceptingSocket counting = endpoint((socket, number) -> {
            int count = socket.getInputStream().readAllBytes().length;
            socket.getOutputStream().write(("got " + count).getBytes(java.nio.charset.StandardCharsets.ISO_8859_1));
        });
        proxy.on(transport).start(SpecBuilder.tcpTo(counting.address()));
        RawClient client = connect().send("12345").halfClose();

        assertThat(client.untilClosed()).isEqualTo("got 5");
        proxy.awaitNothingInFlight();
    }

    @EveryTransport
    void anEndpointThatHasEndedItsDirectionStillHears(Transport transport) throws Exception {
        CompletableFuture<String> heard = new CompletableFuture<>();
        AcceptingSocket leaving = endpoint((socket, number) -> {
            socket.getOutputStream().write("bye".getBytes(java.nio.charset.StandardCharsets.ISO_8859_1));
            socket.shutdownOutput();
            heard.complete(
                    new String(socket.getInputStream().readAllBytes(), java.nio.charset.StandardCharsets.ISO_8859_1));
        });
        proxy.on(transport).start(SpecBuilder.tcpTo(leaving.address()));
        RawClient client = connect();

        assertThat(client.untilClosed()).isEqualTo("bye");
        client.send("still here").halfClose();

        assertThat(heard.get(PATIENCE_MILLIS, TimeUnit.MILLISECONDS)).isEqualTo("still here");
        proxy.awaitNothingInFlight();
    }

    @EveryTransport
    @Tag(Part.SLOW)
    void aClientThatHasEndedItsDirectionHearsALotSlowly(Transport transport) throws Exception {
        long size = 16L << 20;
        AcceptingSocket pouring = endpoint((socket, number) -> {
            socket.getInputStream().readAllBytes();
            BodyBytes.write(socket.getOutputStream(), SEED, size);
        });
        proxy.on(transport).start(SpecBuilder.tcpTo(pouring.address()));
        RawClient client = proxy.with(RawClient.connect(proxy.address("raw"), BodyBytes.SMALL_SOCKET_BUFFER));
        client.send("12345").halfClose();

        byte[] received = client.reader().rest();

        assertThat(BodyBytes.digest(new ByteArrayInputStream(received))).isEqualTo(BodyBytes.digest(SEED, size));
        proxy.awaitNothingInFlight();
    }

    @EveryTransport
    @Tag(Part.SLOW)
    void aLargeTransferBothWaysAtOnceArrivesWhole(Transport transport) throws Exception {
        long size = 32L << 20;
        proxy.on(transport).start(SpecBuilder.tcpTo(echo.address()));
        RawClient client = connect();
        CompletableFuture<String> sent = CompletableFuture.supplyAsync(() -> {
            try {
                String digest = BodyBytes.write(client.out(), SEED, size);
                client.halfClose();
                return digest;
            } catch (IOException e) {
                throw new java.io.UncheckedIOException(e);
            }
        });

        String received = BodyBytes.digest(new InputStream() {
            @Override
            public int read() throws IOException {
                return client.reader().read();
            }

            @Override
            public int read(byte[] target, int offset, int length) throws IOException {
                return client.reader().read(target, offset, length);
            }
        });

        assertThat(received)
                .isEqualTo(sent.get(PATIENCE_MILLIS, TimeUnit.MILLISECONDS))
                .isEqualTo(BodyBytes.digest(SEED, size));
    }

    @EveryTransport
    void everyByteOfBulkAndOfMessagesIsCountedAndLogged(Transport transport) throws Exception {
        RecordingAccessLog log = proxy.logged();
        proxy.on(transport).start(SpecBuilder.tcpTo(echo.address()));
        byte[] bulk = BodyBytes.of(SEED, (3 << 20) + 1);
        RawClient client = connect();
        CompletableFuture<RawClient> sent = CompletableFuture.supplyAsync(() -> client.sendAsFarAsTaken(bulk));

        assertThat(client.exactly(bulk.length)).isEqualTo(bulk);
        sent.get(PATIENCE_MILLIS, TimeUnit.MILLISECONDS).send("bye").halfClose();
        assertThat(client.untilClosed()).isEqualTo("bye");

        AccessRecord line = log.next();
        assertThat(line.bytesIn()).isEqualTo(bulk.length + 3);
        assertThat(line.bytesOut()).isEqualTo(bulk.length + 3);
        assertThat(proxy.server().traffic().applications())
                .anyMatch(usage -> usage.application().equals(line.application())
                        && usage.requests() == 1
                        && usage.bytesIn() == bulk.length + 3
                        && usage.bytesOut() == bulk.length + 3);
        assertThat(proxy.server().traffic().listeners()).singleElement().satisfies(counted -> {
            assertThat(counted.bytesIn()).isEqualTo(bulk.length + 3);
            assertThat(counted.bytesOut()).isEqualTo(bulk.length + 3);
        });
    }

    @EveryTransport
    @Tag(Part.SCENARIOS)
    void aClientThatStopsReadingStopsTheEndpoint(Transport transport) throws Exception {
        long size = 64L << 20;
        AtomicLong written = new AtomicLong();
        AcceptingSocket pouring =
                proxy.with(AcceptingSocket.start("pouring", BodyBytes.SMALL_SOCKET_BUFFER, (socket, number) -> {
                    BodyBytes.write(socket.getOutputStream(), SEED, size, written::set);
                }));
        proxy.on(transport).start(SpecBuilder.tcpTo(pouring.address()));
        RawClient client = proxy.with(RawClient.connect(proxy.address("raw"), BodyBytes.SMALL_SOCKET_BUFFER));

        assertThat(Plateau.of(written)).isLessThan(10L << 20);

        byte[] received = client.reader().rest();
        assertThat(BodyBytes.digest(new ByteArrayInputStream(received))).isEqualTo(BodyBytes.digest(SEED, size));
    }

    @EveryTransport
    @Tag(Part.SCENARIOS)
    void anEndpointThatStopsReadingStopsTheClient(Transport transport) throws Exception {
        long size = 64L << 20;
        CountDownLatch read = new CountDownLatch(1);
        CompletableFuture<String> received = new CompletableFuture<>();
        AcceptingSocket stopping =
                proxy.with(AcceptingSocket.start("stopping", BodyBytes.SMALL_SOCKET_BUFFER, (socket, number) -> {
                    try {
                        assertThat(read.await(PATIENCE_MILLIS, TimeUnit.MILLISECONDS))
                                .isTrue();
                    } catch (InterruptedException e) {
                        throw new IOException(e);
                    }
                    received.complete(BodyBytes.digest(socket.getInputStream()));
                }));
        proxy.on(transport).start(SpecBuilder.tcpTo(stopping.address()));
        RawClient client = proxy.with(RawClient.connect(proxy.address("raw"), BodyBytes.SMALL_SOCKET_BUFFER));
        AtomicLong written = new AtomicLong();
        CompletableFuture<String> sent = CompletableFuture.supplyAsync(() -> {
            try {
                String digest = BodyBytes.write(client.out(), SEED, size, written::set);
                client.halfClose();
                return digest;
            } catch (IOException e) {
                throw new java.io.UncheckedIOException(e);
            }
        });

        assertThat(Plateau.of(written)).isLessThan(Plateau.UPLOAD_HELD_AT_MOST);
        read.countDown();
        assertThat(received.get(PATIENCE_MILLIS, TimeUnit.MILLISECONDS))
                .isEqualTo(sent.get(PATIENCE_MILLIS, TimeUnit.MILLISECONDS));
    }

    @Test
    void whatWasSentBeforeAnEndpointRefusedIsAnsweredByTheNextOne() throws Exception {
        RefusingAddress refusing = proxy.with(RefusingAddress.open());
        proxy.start(SpecBuilder.tcpTo(refusing.address(), echo.address()));

        for (int round = 0; round < 4; round++) {
            RawClient client = connect().send("hello");
            assertThat(client.exactText(5)).isEqualTo("hello");
        }
    }

    @Test
    void anEndpointThatDoesNotAnswerAConnectionIsPassedOver() throws Exception {
        SilentAddress silent = proxy.with(SilentAddress.open());
        proxy.start(SpecBuilder.tcpTo(silent.address(), echo.address()).connect(Duration.ofMillis(500)));

        RawClient first = connect().send("hello");
        proxy.awaitFirstAttempt();
        proxy.advance(Duration.ofMillis(500));

        assertThat(first.exactText(5)).isEqualTo("hello");
        assertThat(connect().send("hello").exactText(5)).isEqualTo("hello");
    }

    @Test
    void whenAllRefuseTheConnectionIsClosed() throws Exception {
        RefusingAddress refusing = proxy.with(RefusingAddress.open());
        proxy.start(SpecBuilder.tcpTo(refusing.address()));

        assertThat(connect().closedWithin(PROMPTLY)).isTrue();
    }

    @Test
    void withoutEndpointsTheConnectionIsClosed() throws Exception {
        proxy.start(SpecBuilder.tcpTo().queue(SpecBuilder.NO_WAITING));

        assertThat(connect().closedWithin(PROMPTLY)).isTrue();
    }

    @Test
    void sessionsTakeEndpointsInTurn() throws Exception {
        TcpEchoEndpoint other = proxy.with(new TcpEchoEndpoint());
        proxy.start(SpecBuilder.tcpTo(echo.address(), other.address()));

        for (int i = 0; i < 6; i++) {
            RawClient client = connect().send("x");
            assertThat(client.exactText(1)).isEqualTo("x");
        }

        assertThat(echo.connections()).isEqualTo(3);
        assertThat(other.connections()).isEqualTo(3);
    }

    @Test
    void aClientThatResetsEndsTheEndpointsConnection() throws Exception {
        proxy.start(SpecBuilder.tcpTo(echo.address()));
        RawClient client = connect().send("x");
        assertThat(client.exactText(1)).isEqualTo("x");

        client.reset();

        await().until(() -> echo.open() == 0);
    }

    @Test
    void anEndpointThatDiesEndsTheClientsConnection() throws Exception {
        proxy.start(SpecBuilder.tcpTo(echo.address()));
        RawClient client = connect().send("x");
        assertThat(client.exactText(1)).isEqualTo("x");

        echo.close();

        assertThat(client.closedWithin(PROMPTLY)).isTrue();
    }

    @Test
    void aQueuedSessionEndsWhenItsApplicationIsRemoved() throws Exception {
        proxy.start(SpecBuilder.tcpTo(echo.address()).queue(new QueueSpec(1, 100, Duration.ofSeconds(5))));
        RawClient served = connect().send("hello");
        assertThat(served.exactText(5)).isEqualTo("hello");
        connect();
        await().until(() -> proxy.server().activeExchanges() == 2);

        proxy.swap(SpecBuilder.web());
        served.close();

        await().until(() -> proxy.server().activeExchanges() <= 1);
        proxy.passTime(Duration.ofSeconds(10));
        assertThat(proxy.server().activeExchanges()).isZero();
    }

    @Test
    void aSessionSurvivesASwapThatRemovesItsEndpointAndItsApplication() throws Exception {
        TcpEchoEndpoint other = proxy.with(new TcpEchoEndpoint());
        proxy.start(SpecBuilder.tcpTo(echo.address()));
        RawClient client = connect().send("x");
        assertThat(client.exactText(1)).isEqualTo("x");

        proxy.swap(SpecBuilder.bare()
                .revision(2)
                .upstream("else", BalancePolicy.ROUND_ROBIN, SpecBuilder.endpoint(other.address(), 1, false))
                .tcp("raw", "else"));

        client.send("still");
        assertThat(client.exactText(5)).isEqualTo("still");
        RawClient next = connect().send("new");
        assertThat(next.exactText(3)).isEqualTo("new");
        assertThat(other.connections()).isEqualTo(1);
    }

    @Test
    @Tag(Part.TIMING)
    void aSessionWithoutAByteEitherWayEnds() throws Exception {
        proxy.inRealTime();
        proxy.start(SpecBuilder.tcpTo(echo.address()).tunnelIdle(Duration.ofMillis(500)));
        RawClient client = connect().send("x");
        assertThat(client.exactText(1)).isEqualTo("x");

        assertThat(client.closedWithin(PROMPTLY)).isTrue();
        await().until(() -> echo.open() == 0);
    }
}
