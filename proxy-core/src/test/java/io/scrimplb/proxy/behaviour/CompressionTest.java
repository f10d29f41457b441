package io.scrimplb.proxy.behaviour;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.github.luben.zstd.ZstdInputStream;
import io.scrimplb.proxy.filter.RequestFilter;
import io.scrimplb.proxy.filter.ResponseFilter;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.MessageHead;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.RawResponse;
import io.scrimplb.proxy.spec.CompressSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.transport.loop.Footprint;
import io.scrimplb.proxy.transport.loop.MemoryBudget;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.CsvSource;

/** Compression of responses, in all four pairs of HTTP versions. */
@ParameterizedClass(name = "HTTP/{0} to HTTP/{1}")
@CsvSource({"1, 1", "1, 2", "2, 1", "2, 2"})
class CompressionTest {

    private static final String TEXT =
            IntStream.range(0, 20_000).mapToObj(i -> "<li>" + i % 700 + "</li>").collect(Collectors.joining());
    private static final String HTML = "Content-Type: text/html; charset=utf-8";
    private static final String GZIP = "Accept-Encoding: gzip";
    private static final String CODING = "Content-Encoding";

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    CompressionTest(int clientVersion, int endpointVersion) {
        if (clientVersion == 2) {
            proxy.overHttp2();
        }
        if (endpointVersion == 2) {
            proxy.endpointsOverHttp2();
        }
    }

    private RawClient compressing(HttpEndpoint.Handler application, FilterSpec... later) {
        proxy.start(
                SpecBuilder.webTo(proxy.with(HttpEndpoint.start(application)).address())
                        .filters(CompressSpec.ON)
                        .filters(later));
        return proxy.client();
    }

    private static InputStream decoder(MessageHead head, InputStream body) throws IOException {
        return head.value(CODING).equals("zstd") ? new ZstdInputStream(body) : new GZIPInputStream(body);
    }

    private static String decoded(RawResponse response) throws IOException {
        try (InputStream in = decoder(response.head(), new ByteArrayInputStream(response.body()))) {
            return new String(in.readAllBytes(), ISO_8859_1);
        }
    }

    @Test
    void eachClientGetsTheCodingThatItPrefers() throws Exception {
        RawClient client = compressing(
                exchange -> exchange.send(200, TEXT, HTML, "Vary: Origin", "ETag: \"1\"", "Accept-Ranges: bytes"));

        for (String coding : List.of("zstd", "gzip")) {
            RawResponse response = client.get("a.test", "/", "Accept-Encoding: br, gzip;q=0.5, zstd;q=0.5, " + coding);
            assertThat(response.head().all(CODING)).containsExactly(coding);
            assertThat(decoded(response)).isEqualTo(TEXT);
            assertThat(response.body().length).isLessThan(TEXT.length() / 4);
            assertThat(response.head().all("Vary")).containsExactly("Origin, Accept-Encoding");
            assertThat(response.head().all("ETag")).containsExactly("W/\"1-" + coding + "\"");
            assertThat(response.head().has("Accept-Ranges")).isFalse();
        }
        RawResponse plain = client.get("a.test", "/");
        assertThat(plain.text()).isEqualTo(TEXT);
        assertThat(plain.head().all("Vary")).containsExactly("Origin, Accept-Encoding");
        assertThat(plain.head().lines()).anyMatch(line -> line.endsWith(": \"1\""));
        assertThat(plain.head().all("Content-Length")).containsExactly("" + TEXT.length());
        assertThat(plain.head().all("Accept-Ranges")).containsExactly("bytes");
    }

    @Test
    void conditionsWorkWithAnApplicationThatComparesTagsAsText() throws Exception {
        RawClient client = compressing(exchange -> {
            String tag = exchange.target().equals("/weak") ? "W/\"1\"" : "\"1\"";
            if (exchange.head().all("If-None-Match").contains(tag)) {
                exchange.raw("HTTP/1.1 304 Not Modified\r\nETag: " + tag + "\r\n\r\n");
            } else {
                boolean fails = !exchange.head().first("If-Match").orElse(tag).equals(tag);
                exchange.send(fails ? 412 : 200, TEXT, HTML, "ETag: " + tag);
            }
        });

        for (String target : List.of("/strong", "/weak")) {
            String tag = client.get("a.test", target, GZIP).head().value("ETag");
            MessageHead again =
                    client.get("a.test", target, GZIP, "If-None-Match: " + tag).head();
            assertThat(again.status()).isEqualTo(304);
            assertThat(again.all("ETag")).containsExactly(tag);
            assertThat(again.all("Vary")).containsExactly("Accept-Encoding");
            assertThat(again.has(CODING)).isFalse();
            assertThat(client.get("a.test", target, GZIP, "If-Match: " + tag).status())
                    .isEqualTo(200);
        }
    }

    @Test
    void aCompressedCopyIsNotConfirmedToARequestThatCannotUseIt() throws Exception {
        RawClient client = compressing(exchange -> {
            if (exchange.head().all("If-None-Match").contains("\"1\"")) {
                exchange.raw("HTTP/1.1 304 Not Modified\r\nETag: \"1\"\r\n\r\n");
            } else {
                exchange.send(200, TEXT, HTML, "ETag: \"1\"");
            }
        });
        String cached =
                "If-None-Match: " + client.get("a.test", "/", GZIP).head().value("ETag");

        assertThat(client.get("a.test", "/", cached, GZIP).status()).isEqualTo(304);
        assertThat(client.get("a.test", "/", cached, "Accept-Encoding: identity")
                        .text())
                .isEqualTo(TEXT);
        assertThat(client.get("a.test", "/", cached, GZIP, "Range: bytes=10-20").text())
                .isEqualTo(TEXT);
    }

    @Test
    void headGetsTheHeadersOfGet() throws Exception {
        RawClient client = compressing(exchange -> exchange.raw("HTTP/1.1 200 OK\r\n" + HTML + "\r\nContent-Length: "
                + TEXT.length() + "\r\n\r\n" + (exchange.method().equals("HEAD") ? "" : TEXT)));

        MessageHead head = client.head("HEAD / HTTP/1.1", "Host: a.test", GZIP)
                .response("HEAD")
                .head();

        assertThat(head.all(CODING)).containsExactly("gzip");
        assertThat(head.has("Content-Length")).isFalse();
        assertThat(decoded(client.get("a.test", "/", GZIP))).isEqualTo(TEXT);
    }

    @Test
    void whatMustNotBeCompressedStaysAsItIs() throws Exception {
        String text = TEXT.substring(0, 2_000);
        RawClient client = compressing(exchange -> {
            switch (exchange.target()) {
                case "/events" -> exchange.send(200, text, "Content-Type: Text/Event-Stream; charset=utf-8");
                case "/grpc" -> exchange.send(200, text, "Content-Type: application/grpc-web+json");
                case "/picture" -> exchange.send(200, text, "Content-Type: image/png");
                case "/untyped" -> exchange.raw("HTTP/1.1 200 OK\r\nContent-Length: 2000\r\n\r\n" + text);
                case "/part" -> exchange.send(206, text, HTML, "Content-Range: bytes 0-1999/5000");
                case "/fixed" -> exchange.send(200, text, HTML, "Cache-Control: public", "Cache-Control: No-Transform");
                case "/encoded" -> exchange.send(200, text, HTML, CODING + ": br");
                case "/small" -> exchange.send(200, "small", HTML);
                case "/204" -> exchange.raw("HTTP/1.1 204 No Content\r\n" + HTML + "\r\n\r\n");
                default -> exchange.send(200, text, HTML);
            }
        });

        for (String target : List.of("/events", "/grpc", "/picture", "/untyped", "/part", "/fixed", "/encoded")) {
            RawResponse response = client.get("a.test", target, GZIP);
            assertThat(response.text()).as(target).isEqualTo(text);
            assertThat(response.head().has("Vary")).as(target).isEqualTo(target.equals("/part"));
        }
        assertThat(client.get("a.test", "/small", GZIP).text()).isEqualTo("small");
        assertThat(client.get("a.test", "/204", GZIP).head().has(CODING)).isFalse();
        assertThat(client.get("a.test", "/", GZIP, "Range: bytes=0-").text()).isEqualTo(text);
        assertThat(client.get("a.test", "/", GZIP, "Cache-Control: no-transform")
                        .text())
                .isEqualTo(text);
        assertThat(decoded(client.get("a.test", "/", GZIP))).isEqualTo(text);
    }

    @Test
    void severalFiltersCompressOnceAndAfterAllOtherStages() throws Exception {
        ResponseFilter blanking = request -> request.addStage(
                response -> response.transformBody((data, out) -> out.accept(ByteBuffer.allocate(data.remaining()))));
        RawClient client = compressing(exchange -> exchange.send(200, TEXT, HTML), blanking, CompressSpec.ON);

        assertThat(decoded(client.get("a.test", "/", GZIP))).isEqualTo("\0".repeat(TEXT.length()));
    }

    @Test
    void aFilterThatForbidsCompressionWinsOverALaterOne() throws Exception {
        RawClient client = compressing(exchange -> exchange.send(200, TEXT, HTML), CompressSpec.OFF, CompressSpec.ON);

        assertThat(client.get("a.test", "/", GZIP).text()).isEqualTo(TEXT);
    }

    @Test
    void aFixedAnswerIsCompressedToo() throws Exception {
        RequestFilter answer = request -> LocalReply.of(200, "application/json", TEXT);

        assertThat(decoded(compressing(exchange -> {}, answer).get("a.test", "/", "Accept-Encoding: zstd")))
                .isEqualTo(TEXT);
    }

    @Test
    void aStreamIsNotHeldBackAndItsCompressorCountsUntilTheClientLeaves() throws Exception {
        CompletableFuture<Boolean> left = new CompletableFuture<>();
        RawClient first = compressing(exchange -> {
            exchange.raw("HTTP/1.1 200 OK\r\n" + HTML + "\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n");
            left.join();
            // The gateway to HTTP/2 notices only by a write that its client has gone.
            exchange.raw("1\r\nb\r\n");
        });
        RawClient second = proxy.client();
        MemoryBudget budget = proxy.server().memory();
        try {
            for (RawClient client : List.of(first, second)) {
                String accept = client == first ? GZIP : "Accept-Encoding: zstd";
                MessageHead head =
                        client.head("GET / HTTP/1.1", "Host: a.test", accept).responseHead();
                assertThat(decoder(head, client.body("GET", head)).read()).isEqualTo('a');
            }
            await().until(() -> budget.used(MemoryBudget.Area.HEAP) > Footprint.GZIP + Footprint.ZSTD);
            first.reset();
            second.reset();
        } finally {
            left.complete(true);
        }

        await().until(() -> budget.used(MemoryBudget.Area.HEAP) < Footprint.GZIP);
    }
}
