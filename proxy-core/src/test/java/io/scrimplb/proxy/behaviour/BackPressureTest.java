package io.scrimplb.proxy.behaviour;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.ProxyOptions.Transport;
import io.scrimplb.proxy.partners.BodyBytes;
import io.scrimplb.proxy.partners.ChunkedOutput;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.ReceivedBody;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.io.OutputStream;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A reader that stops reading stops the writer behind the proxy, which holds little; when it reads on, all arrives. */
@Tag(Part.SLOW)
class BackPressureTest {
    private static final long SIZE = 64L << 20;
    /**
     * A proxy without back-pressure takes all of {@link #SIZE}. With it, most of what is on the way waits in the kernel's socket
     * buffers, which vary a lot: up to 4 MB at each sending end, and by HTTP/2 there are more sockets. 17 MB were seen.
     */
    private static final long HELD_AT_MOST = SIZE / 2;

    private static final long SEED = 7;

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    @ParameterizedTest(name = "{0}, chunked {1}")
    @CsvSource({"NIO,false", "NIO,true", "EPOLL,false", "EPOLL,true"})
    void aClientThatStopsReadingStopsTheEndpoint(Transport transport, boolean chunked) throws Exception {
        AtomicLong written = new AtomicLong();
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.startWithSmallBuffers(exchange -> {
            exchange.raw("HTTP/1.1 200 OK\r\n"
                    + (chunked ? "Transfer-Encoding: chunked\r\n\r\n" : "Content-Length: " + SIZE + "\r\n\r\n"));
            OutputStream out = chunked ? new ChunkedOutput(exchange.out()) : exchange.out();
            BodyBytes.write(out, SEED, SIZE, written::set);
            if (out instanceof ChunkedOutput chunks) {
                chunks.finish();
            }
        }));
        proxy.on(transport).start(SpecBuilder.webTo(endpoint.address()));
        RawClient client = proxy.with(RawClient.connect(proxy.entry(), BodyBytes.SMALL_SOCKET_BUFFER));
        client.head("GET / HTTP/1.1", "Host: a.test");

        assertThat(Plateau.of(written)).isLessThan(HELD_AT_MOST);

        ReceivedBody body = client.body("GET", client.responseHead());
        assertThat(BodyBytes.digest(body)).isEqualTo(BodyBytes.digest(SEED, SIZE));
    }

    @ParameterizedTest(name = "{0}, chunked {1}")
    @CsvSource({"NIO,false", "NIO,true", "EPOLL,false", "EPOLL,true"})
    @Tag(Part.SCENARIOS)
    void anEndpointThatStopsReadingStopsTheClient(Transport transport, boolean chunked) throws Exception {
        CountDownLatch read = new CountDownLatch(1);
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.startWithSmallBuffers(exchange -> {
            try {
                assertThat(read.await(PATIENCE_MILLIS, TimeUnit.MILLISECONDS)).isTrue();
            } catch (InterruptedException e) {
                throw new IOException(e);
            }
            exchange.send(200, BodyBytes.digest(exchange.body()));
        }));
        proxy.on(transport).start(SpecBuilder.webTo(endpoint.address()));
        RawClient client = proxy.with(RawClient.connect(proxy.entry(), BodyBytes.SMALL_SOCKET_BUFFER));
        AtomicLong written = new AtomicLong();

        CompletableFuture<String> sent = CompletableFuture.supplyAsync(() -> upload(client, chunked, written));

        assertThat(Plateau.of(written)).isLessThan(Plateau.UPLOAD_HELD_AT_MOST);
        read.countDown();
        // The response cannot begin before the upload has ended.
        String digest = sent.get(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
        assertThat(client.response().text()).isEqualTo(digest);
    }

    private static String upload(RawClient client, boolean chunked, AtomicLong written) {
        try {
            client.head(
                    "POST / HTTP/1.1",
                    "Host: a.test",
                    chunked ? "Transfer-Encoding: chunked" : "Content-Length: " + SIZE);
            OutputStream out = chunked ? new ChunkedOutput(client.out()) : client.out();
            String digest = BodyBytes.write(out, SEED, SIZE, written::set);
            if (out instanceof ChunkedOutput chunks) {
                chunks.finish();
            }
            return digest;
        } catch (IOException e) {
            throw new java.io.UncheckedIOException(e);
        }
    }

    @EveryTransport
    @Tag(Part.SCENARIOS)
    void pipelinedRequestsBehindASlowOneAreNotReadWithoutBound(Transport transport) throws Exception {
        CountDownLatch answer = new CountDownLatch(1);
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.start(exchange -> {
            if (exchange.target().equals("/slow")) {
                try {
                    assertThat(answer.await(PATIENCE_MILLIS, TimeUnit.MILLISECONDS))
                            .isTrue();
                } catch (InterruptedException e) {
                    throw new IOException(e);
                }
            }
            exchange.send(200, exchange.target());
        }));
        // The requests that are left at the end need not wait for an endpoint.
        proxy.on(transport).start(SpecBuilder.webTo(endpoint.address()).queue(SpecBuilder.NO_WAITING));
        RawClient client = proxy.with(RawClient.connect(proxy.entry(), BodyBytes.SMALL_SOCKET_BUFFER));
        client.head("GET /slow HTTP/1.1", "Host: a.test");
        AtomicLong written = new AtomicLong();
        byte[] burst = "GET /next HTTP/1.1\r\nHost: a.test\r\n\r\n"
                .repeat(1000)
                .getBytes(java.nio.charset.StandardCharsets.ISO_8859_1);
        Thread sender = new Thread(() -> {
            try {
                while (true) {
                    client.send(burst);
                    written.addAndGet(burst.length);
                }
            } catch (IOException over) {
                // The test has seen enough and closed the connection.
            }
        });
        sender.setDaemon(true);
        sender.start();

        assertThat(Plateau.of(written)).isLessThan(Plateau.UPLOAD_HELD_AT_MOST);
        answer.countDown();
        assertThat(client.response().text()).isEqualTo("/slow");
        for (int i = 0; i < 2000; i++) {
            assertThat(client.response().text()).isEqualTo("/next");
        }
    }

    @EveryTransport
    void interimResponsesAreNotPiledUpForAClientThatDoesNotRead(Transport transport) throws Exception {
        AtomicLong written = new AtomicLong();
        byte[] hint = ("HTTP/1.1 103 Early Hints\r\nLink: " + "x".repeat(4000) + "\r\n\r\n")
                .getBytes(java.nio.charset.StandardCharsets.ISO_8859_1);
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.startWithSmallBuffers(exchange -> {
            while (written.get() < SIZE) {
                exchange.out().write(hint);
                written.addAndGet(hint.length);
            }
            exchange.connectionEnded();
            exchange.closeAfterwards();
        }));
        proxy.on(transport).start(SpecBuilder.webTo(endpoint.address()));
        RawClient client = proxy.with(RawClient.connect(proxy.entry(), BodyBytes.SMALL_SOCKET_BUFFER));
        client.head("GET / HTTP/1.1", "Host: a.test");

        assertThat(Plateau.of(written)).isLessThan(HELD_AT_MOST);
    }

    @EveryTransport
    void aClientThatDoesNotReadHoldsUpNobodyElse(Transport transport) throws Exception {
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.start(exchange -> {
            if (exchange.target().equals("/large")) {
                exchange.raw("HTTP/1.1 200 OK\r\nContent-Length: " + SIZE + "\r\n\r\n");
                BodyBytes.write(exchange.out(), SEED, SIZE);
            } else {
                exchange.send(200, "small");
            }
        }));
        proxy.on(transport).start(SpecBuilder.webTo(endpoint.address()));
        RawClient stalled = proxy.with(RawClient.connect(proxy.entry(), BodyBytes.SMALL_SOCKET_BUFFER));
        stalled.head("GET /large HTTP/1.1", "Host: a.test");
        assertThat(stalled.responseHead().status()).isEqualTo(200);

        for (int i = 0; i < 50; i++) {
            try (RawClient other = RawClient.connect(proxy.entry())) {
                assertThat(other.get("a.test", "/small").text()).isEqualTo("small");
            }
        }
    }
}
