package io.scrimplb.proxy.behaviour;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.partners.H2Client;
import io.scrimplb.proxy.partners.H2Endpoint;
import io.scrimplb.proxy.partners.H2Frame;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.StallingEndpoint;
import io.scrimplb.proxy.partners.TestAuthority;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.QueueSpec;
import io.scrimplb.proxy.transport.loop.LingeringClose;
import io.scrimplb.proxy.transport.loop.MemoryBudget;
import io.scrimplb.proxy.transport.loop.MemoryBudget.Area;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** All memory that a stalled peer makes the proxy hold counts for the limit, however few bytes it has spent on that. */
class HeldMemoryTest {
    private static final int PIECE_BYTES = 16_000;

    /** The header of a TLS record with 16,384 bytes of data. */
    private static final byte[] RECORD_HEADER = {23, 3, 3, 0x40, 0};

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private void awaitHeld(long atLeast) {
        await().untilAsserted(() ->
                assertThat(proxy.server().memory().used(Area.BUFFERS)).isGreaterThanOrEqualTo(atLeast));
    }

    private void awaitNothingHeld() {
        await().untilAsserted(() ->
                assertThat(proxy.server().memory().used(Area.BUFFERS)).isZero());
    }

    @Test
    void aWaitingRequestCountsWithTheIndexOfItsHeaderLines() throws IOException {
        proxy.start(SpecBuilder.web()
                .upstream("app")
                .queue(new QueueSpec(Integer.MAX_VALUE, 10, Duration.ofMinutes(5)))
                .filters(ConditionTest.when("paths=/admin", new AllowSpec(List.of("192.0.2.0/24"))))
                .route("*", "/", "app"));

        proxy.client().send("GET / HTTP/1.1\r\nHost: a.test\r\n" + "a:\r\n".repeat(90) + "\r\n");

        // About 2,500 bytes of this are the index, although the lines have only 360 bytes.
        await().untilAsserted(() ->
                assertThat(proxy.server().memory().used(Area.HEAP)).isGreaterThan(12_000));
        proxy.swap(SpecBuilder.webTo(proxy.with(HttpEndpoint.named("app")).address()));
    }

    @Test
    void oneByteThatWaitsForAWindowCountsAsItsWholePiece() throws IOException {
        String response = "HTTP/1.1 200 OK\r\nContent-Length: " + PIECE_BYTES + "\r\n\r\n" + "x".repeat(PIECE_BYTES);
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.start(exchange -> exchange.raw(response)));
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        H2Client client = proxy.with(H2Client.connect(proxy.web(), H2Frame.INITIAL_WINDOW_SIZE, PIECE_BYTES - 1))
                .keepingWindows();

        int stream = client.get("a.test", "/");
        for (int read = 0; read < PIECE_BYTES - 1; ) {
            read += client.next(H2Frame.DATA, stream).payload().length;
        }

        // The response may have been read in more than one piece.
        awaitHeld(PIECE_BYTES / 4);
        client.send(H2Frame.windowUpdate(stream, 1));
        awaitNothingHeld();
    }

    @Test
    void anUploadByHttp2CountsWhereItWaitsForItsEndpoint() throws IOException {
        H2Endpoint endpoint = proxy.with(
                H2Endpoint.with(new int[] {H2Frame.INITIAL_WINDOW_SIZE, 1}, exchange -> exchange.awaitReset()));
        proxy.start(SpecBuilder.webToHttp2(endpoint.address()));
        H2Client client = proxy.with(H2Client.connect(proxy.web()));
        int stream = client.begin("POST", "a.test", "/");
        await().until(() -> endpoint.requests() == 1);

        client.send(H2Frame.data(stream, false, new byte[PIECE_BYTES]));

        awaitHeld(PIECE_BYTES - 1);
        client.send(H2Frame.reset(stream, H2Frame.CANCEL));
        awaitNothingHeld();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 9})
    void anIncompleteFrameCountsWithTheSizeThatItAnnounces(int firstBytes) throws IOException {
        proxy.start(SpecBuilder.webTo(proxy.with(HttpEndpoint.named("app")).address()));
        H2Client client = proxy.with(H2Client.connect(proxy.web()));
        client.fetch("a.test", "/");
        byte[] header = {0, 0x40, 0, H2Frame.HEADERS, 0, 0, 0, 0, 3};

        client.raw(Arrays.copyOf(header, firstBytes));
        awaitHeld(firstBytes);
        client.raw(Arrays.copyOfRange(header, firstBytes, header.length));

        awaitHeld(0x4000);
        assertThat(proxy.server().memory().used(Area.BUFFERS)).isLessThan(0x5000);
        client.close();
        awaitNothingHeld();
    }

    /** Starts the proxy with TLS, and connects without a handshake. */
    private Socket securePort(HttpEndpoint endpoint) throws IOException {
        proxy.start(SpecBuilder.bare()
                .https("secure", SpecBuilder.anyPort())
                .upstream("app", proxy.with(endpoint).address())
                .route("secure", "*", "/", "app")
                .certificates(TestAuthority.SHARED.ec("a.test")));
        InetSocketAddress address = proxy.address("secure");
        return proxy.with(new Socket(address.getAddress(), address.getPort()));
    }

    @ParameterizedTest
    @ValueSource(strings = {"http/1.1", "h2"})
    void anIncompleteTlsRecordCountsWithTheSizeThatItAnnounces(String protocol) throws IOException {
        Socket socket = securePort(HttpEndpoint.named("app"));
        proxy.with(TlsClient.asking("a.test").offering(protocol).over(socket));

        socket.getOutputStream().write(RECORD_HEADER);

        awaitHeld(0x4000);
        socket.close();
        awaitNothingHeld();
    }

    /** Otherwise the connection would count as stalled, and a reset could destroy the response. */
    @Test
    @Tag(Part.TIMING)
    void aRefusedUploadHoldsNothingWhileItsRestIsDiscarded() throws IOException {
        proxy.inRealTime();
        CompletableFuture<Void> refuse =
                new CompletableFuture<Void>().orTimeout(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
        Socket socket = securePort(HttpEndpoint.start(exchange -> {
            refuse.join();
            exchange.raw("HTTP/1.1 413 Content Too Large\r\nContent-Length: 0\r\nConnection: close\r\n\r\n");
        }));
        RawClient client = proxy.with(TlsClient.asking("a.test").over(socket));
        client.head("POST / HTTP/1.1", "Host: a.test", "Content-Length: 100000000");
        RawClient unencrypted = RawClient.over(socket).send(RECORD_HEADER);
        awaitHeld(0x4000);

        refuse.complete(null);

        assertThat(client.responseHead().status()).isEqualTo(413);
        // Sooner than the end of the connection, which frees everything.
        await().atMost(Duration.ofNanos(LingeringClose.SENDING_NANOS).minusMillis(500))
                .until(() -> {
                    unencrypted.sendAsFarAsTaken(new byte[1]);
                    return proxy.server().memory().used(Area.BUFFERS) == 0;
                });
    }

    @Test
    void oneByteAfterALongHeadCountsAsTheBufferThatItHolds() throws IOException {
        StallingEndpoint endpoint = proxy.with(StallingEndpoint.withoutAnswer());
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        RawClient client = proxy.client();
        client.send("GET / HTTP/1.1\r\nHost: a.test\r\nLong: " + "x".repeat(PIECE_BYTES));
        awaitHeld(PIECE_BYTES);

        client.send("\r\n\r\nG");

        await().until(() -> endpoint.requests() == 1);
        awaitHeld(PIECE_BYTES * 5L / 4);
    }

    /** Fails if Netty has renamed what the size of the table is read from. */
    @Test
    void anHpackTableCountsWithWhatIsInIt() throws IOException {
        proxy.start(SpecBuilder.webTo(proxy.with(HttpEndpoint.named("app")).address()));
        H2Client client = proxy.with(H2Client.connect(proxy.web()));
        await().untilAsserted(() ->
                assertThat(proxy.server().memory().used(Area.HEAP)).isBetween(5_000L, 10_000L));

        byte[] tinyEntries = "@\1a\1b".repeat(120).getBytes(StandardCharsets.US_ASCII);
        client.send(H2Frame.headers(client.newStream(), true, tinyEntries));

        await().until(() -> proxy.server().memory().used(Area.HEAP) > 20_000);
    }

    @Test
    void theLargestRequestIsEndedWith503AndAnotherOneGoesOn() throws IOException {
        StallingEndpoint endpoint = proxy.with(StallingEndpoint.withoutAnswer());
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        H2Client large = proxy.with(H2Client.connect(proxy.web()));
        int stream = large.get("a.test", "/", "long: " + "x".repeat(15_000));
        proxy.client().head("GET / HTTP/1.1", "Host: a.test");
        await().until(() -> endpoint.requests() == 2);

        MemoryBudget budget = proxy.server().memory();
        budget.reserveHeap(budget.limit(Area.HEAP) - 30_000);

        H2Client.Response response = large.response(stream);
        assertThat(response.status()).isEqualTo(503);
        assertThat(response.value("x-scrimp-error")).isEqualTo("memory-limit");
        await().until(() -> proxy.server().activeExchanges() == 1);
    }

    @Test
    void aClientThatHasUsedUpTheMemoryGetsOnlySixStreams() throws IOException {
        StallingEndpoint endpoint = proxy.with(StallingEndpoint.withoutAnswer());
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        H2Client first = proxy.with(H2Client.connect(proxy.web()));
        int evicted = first.get("a.test", "/");
        await().until(() -> endpoint.requests() == 1);
        MemoryBudget budget = proxy.server().memory();
        budget.reserveHeap(budget.limit(Area.HEAP) - 1_000);
        assertThat(first.response(evicted).status()).isEqualTo(503);
        budget.reserveHeap(0);
        // The audit that has ended the request may still be running.
        proxy.passTime(Duration.ZERO);

        H2Client again = proxy.with(H2Client.connect(proxy.web()));
        for (int i = 0; i < 6; i++) {
            again.get("a.test", "/");
        }

        assertThat(again.fetch("a.test", "/").reset()).isEqualTo(H2Frame.REFUSED_STREAM);
        await().until(() -> endpoint.requests() == 1 + 6);
    }
}
