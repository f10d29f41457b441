package io.scrimplb.proxy.behaviour;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.ProxyOptions.Transport;
import io.scrimplb.proxy.partners.BodyBytes;
import io.scrimplb.proxy.partners.ChunkedOutput;
import io.scrimplb.proxy.partners.EndpointExchange;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.MessageHead;
import io.scrimplb.proxy.partners.OneByteClient;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.RawResponse;
import io.scrimplb.proxy.partners.ReceivedBody;
import io.scrimplb.proxy.partners.RecordingEndpoint;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.TestSize;
import java.io.IOException;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Bodies of every size and framing arrive complete, in both directions and on every transport. */
class BodyTest {
    private static final long SEED = 42;

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    /** More than the buffers and windows on the way can hold. */
    int echoedBytes = 8 << 20;

    static Stream<Arguments> sizes() {
        return Stream.of(Transport.NIO, Transport.EPOLL)
                .flatMap(transport -> Stream.of(0, 1, 4 << 10, 64 << 10, 1 << 20, TestSize.of(6, 50) << 20)
                        .flatMap(size ->
                                Stream.of(Arguments.of(transport, size, false), Arguments.of(transport, size, true))));
    }

    @ParameterizedTest(name = "{0}, {1} bytes, chunked {2}")
    @MethodSource("sizes")
    @Tag(Part.SLOW)
    void anUploadArrivesWhole(Transport transport, int size, boolean chunked) throws Exception {
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.start(exchange -> {
            String digest = BodyBytes.digest(exchange.body());
            exchange.send(200, digest + " " + exchange.body().framing());
        }));
        proxy.on(transport).start(SpecBuilder.webTo(endpoint.address()));
        RawClient client = proxy.client();

        String sent;
        if (chunked) {
            client.head("POST /up HTTP/1.1", "Host: a.test", "Transfer-Encoding: chunked");
            ChunkedOutput out = new ChunkedOutput(client.out());
            sent = BodyBytes.write(out, SEED, size);
            out.finish();
        } else {
            client.head("POST /up HTTP/1.1", "Host: a.test", "Content-Length: " + size);
            sent = BodyBytes.write(client.out(), SEED, size);
        }

        RawResponse response = client.response();
        assertThat(response.text()).isEqualTo(sent + (chunked ? " CHUNKED" : " LENGTH"));
        assertThat(client.get("a.test", "/again").status())
                .as("the connection goes on")
                .isEqualTo(200);
    }

    @ParameterizedTest(name = "{0}, {1} bytes, chunked {2}")
    @MethodSource("sizes")
    @Tag(Part.SLOW)
    void aDownloadArrivesWhole(Transport transport, int size, boolean chunked) throws Exception {
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.start(exchange -> sendBody(exchange, size, chunked)));
        proxy.on(transport).start(SpecBuilder.webTo(endpoint.address()));
        RawClient client = proxy.client();

        for (int round = 0; round < 2; round++) {
            client.head("GET /down HTTP/1.1", "Host: a.test");
            MessageHead head = client.responseHead();
            ReceivedBody body = client.body("GET", head);

            assertThat(BodyBytes.digest(body)).isEqualTo(BodyBytes.digest(SEED, size));
            assertThat(body.framing()).isEqualTo(chunked ? ReceivedBody.Framing.CHUNKED : ReceivedBody.Framing.LENGTH);
        }
        assertThat(endpoint.connections()).isEqualTo(1);
    }

    @EveryTransport
    @Tag(Part.SLOW)
    void aLargeDownloadIsCountedExactlyAndEndsWhereItsEndpointBreaksOff(Transport transport) throws Exception {
        int size = 20 << 20;
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.start(exchange -> {
            exchange.raw("HTTP/1.1 200 OK\r\nContent-Length: " + 2 * size + "\r\n\r\n");
            BodyBytes.write(exchange.out(), SEED, size);
            exchange.out().close();
        }));
        RecordingAccessLog log = proxy.logged();
        proxy.on(transport).start(SpecBuilder.webTo(endpoint.address()));
        RawClient client = proxy.client();

        client.head("GET /down HTTP/1.1", "Host: a.test");
        client.responseHead();
        long headBytes = client.reader().consumed();

        assertThat(client.untilClosed().length()).isEqualTo(size);
        assertThat(log.next().bytesOut()).isEqualTo(headBytes + size);
    }

    @EveryTransport
    @Tag(Part.SLOW)
    void aLargeDownloadIsCountedExactlyIfItsEndpointResets(Transport transport) throws Exception {
        int size = 3 << 20;
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.start(exchange -> {
            exchange.raw("HTTP/1.1 200 OK\r\nContent-Length: " + 2 * size + "\r\n\r\n");
            exchange.out().write(new byte[size]);
            exchange.reset();
        }));
        RecordingAccessLog log = proxy.logged();
        proxy.on(transport).start(SpecBuilder.webTo(endpoint.address()));

        for (int round = 0; round < 5; round++) {
            RawClient client = proxy.client().head("GET /down HTTP/1.1", "Host: a.test");
            int received = client.untilClosed().length();

            assertThat(log.next().bytesOut()).isEqualTo(received);
        }
    }

    @EveryTransport
    void bytesBeyondTheLengthOfALargeDownloadAreNotTheNextResponse(Transport transport) throws Exception {
        int size = 1_000_003;
        String response = "HTTP/1.1 200 OK\r\nContent-Length: " + size + "\r\n\r\n" + "x".repeat(size);
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.start(
                exchange -> exchange.raw(response + "HTTP/1.1 200 OK\r\nContent-Length: 6\r\n\r\nforged")));
        proxy.on(transport).start(SpecBuilder.webTo(endpoint.address()));
        int requests = 6;

        RawClient client = proxy.client().send("GET /down HTTP/1.1\r\nHost: a.test\r\n\r\n".repeat(requests));

        for (int i = 0; i < requests; i++) {
            assertThat(client.response().text().length()).isEqualTo(size);
        }
    }

    private static void sendBody(EndpointExchange exchange, int size, boolean chunked) throws IOException {
        if (chunked) {
            exchange.raw("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n");
            ChunkedOutput out = new ChunkedOutput(exchange.out());
            BodyBytes.write(out, SEED, size);
            out.finish();
        } else {
            exchange.raw("HTTP/1.1 200 OK\r\nContent-Length: " + size + "\r\n\r\n");
            BodyBytes.write(exchange.out(), SEED, size);
        }
    }

    @EveryTransport
    @Tag(Part.SLOW)
    void aBodyBothWaysAtOnceArrivesWhole(Transport transport) throws Exception {
        // An echo that responds while it still reads. Neither direction may wait for the end of the other.
        int size = echoedBytes;
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.start(exchange -> {
            exchange.raw("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n");
            ChunkedOutput out = new ChunkedOutput(exchange.out());
            exchange.body().transferTo(out);
            out.finish();
        }));
        proxy.on(transport).start(SpecBuilder.webTo(endpoint.address()));
        RawClient client = proxy.client();
        client.head("POST /echo HTTP/1.1", "Host: a.test", "Transfer-Encoding: chunked");
        Thread sender = new Thread(() -> {
            try {
                ChunkedOutput out = new ChunkedOutput(client.out());
                BodyBytes.write(out, SEED, size);
                out.finish();
            } catch (IOException e) {
                throw new java.io.UncheckedIOException(e);
            }
        });
        sender.start();

        MessageHead head = client.responseHead();
        assertThat(BodyBytes.digest(client.body("POST", head))).isEqualTo(BodyBytes.digest(SEED, size));
        sender.join();
    }

    @EveryTransport
    void aBodyThatComesByteByByteArrivesWhole(Transport transport) throws Exception {
        RecordingEndpoint endpoint = proxy.with(RecordingEndpoint.start());
        proxy.on(transport).start(SpecBuilder.webTo(endpoint.address()));
        OneByteClient dribbler = new OneByteClient(proxy.client());

        RawClient client = dribbler.send("POST /x HTTP/1.1\r\nHost: a.test\r\nTransfer-Encoding: chunked\r\n\r\n"
                + "3\r\nabc\r\n00A\r\n0123456789\r\n0\r\n\r\n");

        assertThat(client.response().text()).isEqualTo("ok");
        assertThat(endpoint.next().text()).isEqualTo("abc0123456789");
        dribbler.send("GET /y HTTP/1.1\r\nHost: a.test\r\n\r\n");
        assertThat(client.response().text()).isEqualTo("ok");
    }

    @EveryTransport
    void aResponseThatComesByteByByteArrivesWhole(Transport transport) throws Exception {
        String response = "HTTP/1.1 200 OK\r\nX-A: b\r\nTransfer-Encoding: chunked\r\n\r\n"
                + "3\r\nabc\r\n00A;x=y\r\n0123456789\r\n0\r\n\r\n";
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.start(exchange -> {
            for (int i = 0; i < response.length(); i++) {
                exchange.raw(response.substring(i, i + 1));
                Thread.yield();
            }
        }));
        proxy.on(transport).start(SpecBuilder.webTo(endpoint.address()));
        RawClient client = proxy.client();

        for (int round = 0; round < 2; round++) {
            RawResponse seen = client.get("a.test", "/");
            assertThat(seen.text()).isEqualTo("abc0123456789");
            assertThat(seen.complete()).isTrue();
        }
        assertThat(endpoint.connections()).isEqualTo(1);
    }

    @EveryTransport
    void whatTheEndpointHasSentReachesTheClientBeforeTheRestIsThere(Transport transport) throws Exception {
        // For example server-sent events. Nothing may wait in a buffer for more.
        java.util.concurrent.CountDownLatch seen = new java.util.concurrent.CountDownLatch(1);
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.start(exchange -> {
            exchange.raw("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n5\r\nfirst\r\n");
            try {
                assertThat(seen.await(PATIENCE_MILLIS, java.util.concurrent.TimeUnit.MILLISECONDS))
                        .isTrue();
            } catch (InterruptedException e) {
                throw new IOException(e);
            }
            exchange.raw("6\r\nsecond\r\n0\r\n\r\n");
        }));
        proxy.on(transport).start(SpecBuilder.webTo(endpoint.address()));
        RawClient client = proxy.client();
        client.head("GET / HTTP/1.1", "Host: a.test");

        ReceivedBody body = client.body("GET", client.responseHead());
        assertThat(new String(body.readNBytes(5), java.nio.charset.StandardCharsets.ISO_8859_1))
                .isEqualTo("first");
        seen.countDown();
        assertThat(new String(body.readAllBytes(), java.nio.charset.StandardCharsets.ISO_8859_1))
                .isEqualTo("second");
    }
}
