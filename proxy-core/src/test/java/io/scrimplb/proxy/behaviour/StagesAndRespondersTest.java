package io.scrimplb.proxy.behaviour;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.filter.RequestFilter;
import io.scrimplb.proxy.filter.Responder;
import io.scrimplb.proxy.filter.ResponseFilter;
import io.scrimplb.proxy.filter.ResponseStage.BodyTransformer;
import io.scrimplb.proxy.http.HeaderEdit;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.partners.EndpointExchange;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.MessageHead;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.RawResponse;
import io.scrimplb.proxy.partners.ReceivedBody;
import io.scrimplb.proxy.partners.WebSocketEndpoint;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.HeaderEditSpec;
import io.scrimplb.proxy.spec.HeadersSpec;
import io.scrimplb.proxy.spec.RateLimitSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.proxy.transport.loop.MemoryBudget.Area;
import io.scrimplb.testing.Part;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.CsvSource;

/** Replies, response stages and responders, in all four pairs of HTTP versions. */
@ParameterizedClass(name = "HTTP/{0} to HTTP/{1}")
@CsvSource({"1, 1", "1, 2", "2, 1", "2, 2"})
class StagesAndRespondersTest {
    private static final String CORS = "Access-Control-Allow-Origin";
    private static final String CHUNKED = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n";

    /** More than all buffers on the way can take. */
    private static final long HUGE = 64 << 20;

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    /** Transformers and calls that have not been closed. */
    private final AtomicInteger open = new AtomicInteger();

    StagesAndRespondersTest(int clientVersion, int endpointVersion) {
        if (clientVersion == 2) {
            proxy.overHttp2();
        }
        if (endpointVersion == 2) {
            proxy.endpointsOverHttp2();
        }
    }

    /** Doubles each byte and appends a mark. Keeps its output until it is flushed. */
    private class Doubling implements BodyTransformer {
        private final ByteArrayOutputStream kept = new ByteArrayOutputStream();

        Doubling() {
            open.incrementAndGet();
        }

        @Override
        public void transform(ByteBuffer data, Consumer<ByteBuffer> out) {
            while (data.hasRemaining()) {
                byte next = data.get();
                kept.write(next);
                kept.write(next);
            }
        }

        @Override
        public void flush(Consumer<ByteBuffer> out) {
            out.accept(ByteBuffer.wrap(kept.toByteArray()));
            kept.reset();
        }

        @Override
        public void finish(Consumer<ByteBuffer> out) {
            flush(out);
            out.accept(bytes("!"));
        }

        @Override
        public void close() {
            open.decrementAndGet();
        }
    }

    @AfterEach
    void everythingIsClosedOnce() {
        await().pollDelay(Duration.ZERO).until(() -> open.get() == 0);
    }

    private static ByteBuffer bytes(String text) {
        return ByteBuffer.wrap(text.getBytes(ISO_8859_1));
    }

    private static ResponseFilter transforming(Supplier<BodyTransformer> transformers) {
        return request -> request.addStage(response -> response.transformBody(transformers.get()));
    }

    private static HeadersSpec setting(Map<String, String> headers) {
        return new HeadersSpec(HeaderEditSpec.NONE, new HeaderEditSpec(headers, Map.of(), List.of()));
    }

    private RawClient forwarding(HttpEndpoint.Handler application, FilterSpec... filters) {
        proxy.start(
                SpecBuilder.webTo(proxy.with(HttpEndpoint.start(application)).address())
                        .filters(filters));
        return proxy.client();
    }

    private SpecBuilder local(Responder responder, FilterSpec... filters) {
        Responder counted = call -> {
            open.incrementAndGet();
            call.onClose(open::decrementAndGet);
            responder.respond(call);
        };
        FilterSpec[] all = Stream.concat(Stream.of(counted), Stream.of(filters)).toArray(FilterSpec[]::new);
        return SpecBuilder.web().upstream(UpstreamSpec.local("app", all)).route("*", "/", "app");
    }

    private RawClient responding(Responder responder, FilterSpec... filters) {
        proxy.start(local(responder, filters));
        return proxy.client();
    }

    private static ReceivedBody download(RawClient client) throws IOException {
        return client.body("GET", client.head("GET / HTTP/1.1", "Host: a.test").responseHead());
    }

    private static void assertStalls(AtomicLong moved) {
        AtomicLong before = new AtomicLong();
        await().pollInterval(Duration.ofMillis(200))
                .until(() -> moved.get() > 0 && before.getAndSet(moved.get()) == moved.get());
        assertThat(moved).hasValueLessThan(HUGE);
    }

    private static void assertCut(RawClient client, String target) {
        try {
            assertThat(client.get("a.test", target).complete()).isFalse();
        } catch (IOException reset) {
            assertThat(reset).isNotInstanceOf(SocketTimeoutException.class);
        }
    }

    @Test
    void aRefusalHasTheHeadersOfLaterFiltersAndKeepsItsOwn() throws Exception {
        RawClient client = forwarding(
                exchange -> exchange.send(200, "ok"),
                new RateLimitSpec(1, Duration.ofHours(1), 1, ""),
                setting(Map.of(
                        CORS,
                        "*",
                        "Cache-Control",
                        "max-age=9",
                        "X-Scrimp-Error",
                        "x",
                        "Scrimp-Declined",
                        "untouched")));
        client.get("a.test", "/");

        MessageHead refusal = client.get("a.test", "/").head();

        assertThat(refusal.status()).isEqualTo(429);
        assertThat(refusal.all(CORS)).containsExactly("*");
        assertThat(refusal.all("Cache-Control")).containsExactly("no-store");
        assertThat(refusal.all("X-Scrimp-Error")).containsExactly("rate-limit");
        assertThat(refusal.has("Scrimp-Declined")).isFalse();
    }

    @Test
    void addingAFilterKeepsTheProtectionAndARefusedClientGetsNoCookie() throws Exception {
        UpstreamSpec guarded = UpstreamSpec.local("app", new AllowSpec(List.of("10.0.0.0/8")));
        proxy.start(SpecBuilder.web()
                .upstream(guarded.with(setting(Map.of("Set-Cookie", "office=secret"))))
                .route("*", "/", "app"));

        MessageHead refusal = proxy.client().get("a.test", "/").head();

        assertThat(refusal.status()).isEqualTo(403);
        assertThat(refusal.has("Set-Cookie")).isFalse();
    }

    @Test
    void anErrorPagePassesTheStages() throws Exception {
        proxy.runClock();
        RawResponse response = forwarding(
                        EndpointExchange::reset, transforming(Doubling::new), setting(Map.of(CORS, "*")))
                .get("a.test", "/");

        assertThat(response.status()).isEqualTo(502);
        assertThat(response.head().all(CORS)).containsExactly("*");
        assertThat(response.text()).contains("550022").endsWith("!");
    }

    @Test
    void stagesTransformTheBodyOneAfterTheOther() throws Exception {
        RawClient client = forwarding(
                exchange -> exchange.send(200, exchange.target().substring(1), "ETag: \"1\"", "Accept-Ranges: bytes"),
                transforming(Doubling::new),
                transforming(Doubling::new));

        RawResponse response = client.get("a.test", "/ab");

        assertThat(response.text()).isEqualTo("aaaabbbb!!!");
        assertThat(response.head().all("ETag")).containsExactly("W/\"1\"");
        assertThat(response.head().has("Accept-Ranges")).isFalse();
        assertThat(client.get("a.test", "/").text()).isEqualTo("!!!");
    }

    @Test
    void aStageThatOnlyEditsTheHeadKeepsTheLength() throws Exception {
        ResponseFilter filter = request -> request.addStage(response -> response.edit(HeaderEdit.set(
                "X-A", response.status() + response.header("x-a").orElseThrow() + response.contentLength())));

        MessageHead head = forwarding(exchange -> exchange.send(201, "ab", "X-A: /"), filter)
                .get("a.test", "/")
                .head();

        assertThat(head.all("X-A")).containsExactly("201/2");
        assertThat(head.all("Content-Length")).containsExactly("2");
    }

    @Test
    void aStageGetsNoChunkMarksAndTrailersPass() throws Exception {
        RawResponse response = forwarding(
                        exchange -> exchange.raw(CHUNKED + "1\r\na\r\n2\r\nbc\r\n0\r\nx-sum: 3\r\n\r\n"),
                        transforming(Doubling::new))
                .get("a.test", "/", "TE: trailers");

        assertThat(response.text()).isEqualTo("aabbcc!");
        assertThat(response.trailers()).containsExactly("x-sum: 3");
    }

    @Test
    void rangesAndResponsesWithoutABodyAreNotTransformed() throws Exception {
        RawClient client = forwarding(
                exchange -> exchange.raw(
                        switch (exchange.target()) {
                            case "/head" -> "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n";
                            case "/206" -> "HTTP/1.1 206 Partial Content\r\nContent-Length: 2\r\n\r\nab";
                            default -> "HTTP/1.1 " + exchange.target().substring(1) + " Empty\r\n\r\n";
                        }),
                transforming(Doubling::new));

        assertThat(client.head("HEAD /head HTTP/1.1", "Host: a.test")
                        .response("HEAD")
                        .head()
                        .has("Content-Length"))
                .isFalse();
        assertThat(client.get("a.test", "/204").head().startLine()).startsWith("HTTP/1.1 204");
        assertThat(client.get("a.test", "/304").head().startLine()).startsWith("HTTP/1.1 304");
        assertThat(client.get("a.test", "/206").text()).isEqualTo("ab");
    }

    @Test
    void anUpgradePassesNoStage() throws Exception {
        // Upgrades reach endpoints by HTTP/1.1 only, so the fixture must not convert this spec.
        proxy.start(SpecBuilder.web());
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.start(exchange -> exchange.raw(
                "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Accept: "
                        + WebSocketEndpoint.accept(exchange.head().value("Sec-WebSocket-Key")) + "\r\n\r\nab")));
        proxy.server()
                .apply(SpecBuilder.webTo(endpoint.address())
                        .filters(transforming(Doubling::new))
                        .build());
        RawClient client = proxy.client()
                .head(
                        "GET / HTTP/1.1",
                        "Host: a.test",
                        "Connection: Upgrade",
                        "Upgrade: websocket",
                        "Sec-WebSocket-Version: 13",
                        "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==");

        assertThat(client.responseHead().status()).isEqualTo(101);
        assertThat(client.exactText(2)).isEqualTo("ab");
    }

    @Test
    void aStreamIsNotHeldBackAndItsMemoryCountsUntilTheClientLeaves() throws Exception {
        long held = 1 << 20;
        CompletableFuture<Boolean> left = new CompletableFuture<>();
        RawClient client = forwarding(
                exchange -> {
                    exchange.raw(CHUNKED + "1\r\na\r\n");
                    left.join();
                    // The gateway to HTTP/2 notices only by a write that its client has gone.
                    exchange.raw("1\r\nb\r\n");
                },
                transforming(() -> new Doubling() {
                    @Override
                    public long heldBytes() {
                        return held;
                    }
                }));

        assertThat(download(client).readNBytes(2)).asString(ISO_8859_1).isEqualTo("aa");
        await().until(() -> proxy.server().memory().used(Area.HEAP) >= held);
        client.reset();
        left.complete(true);
        await().until(() -> proxy.server().memory().used(Area.HEAP) < held);
    }

    @Test
    void aStageThatHoldsTooMuchLosesItsConnection() {
        assertCut(
                forwarding(exchange -> exchange.raw(CHUNKED + "1\r\na\r\n"), transforming(() -> new Doubling() {
                    @Override
                    public long heldBytes() {
                        return 1L << 40;
                    }
                })),
                "/");

        assertThat(proxy.server().memory().evicted()).isPositive();
    }

    @Test
    @Tag(Part.SCENARIOS)
    void aSlowClientSlowsTheEndpointDownThroughAStage() throws Exception {
        AtomicLong sent = new AtomicLong();
        ReceivedBody body = download(forwarding(
                exchange -> {
                    exchange.raw("HTTP/1.1 200 OK\r\nContent-Length: " + HUGE + "\r\n\r\n");
                    for (byte[] part = new byte[1 << 16]; sent.get() < HUGE; sent.addAndGet(part.length)) {
                        exchange.out().write(part);
                    }
                },
                transforming(() -> (data, out) -> out.accept(data))));

        assertStalls(sent);
        assertThat(body.transferTo(OutputStream.nullOutputStream())).isEqualTo(HUGE);
    }

    @Test
    void aFilterOrStageThatThrowsFailsOnlyItsRequest() throws Exception {
        ResponseFilter faulty = request -> {
            String path = request.info().path();
            Consumer<String> step = name -> {
                if (path.equals(name)) {
                    throw new LinkageError("on purpose");
                }
            };
            step.accept("/filter");
            request.addStage(response -> {
                response.transformBody(new Doubling() {
                    @Override
                    public void transform(ByteBuffer data, Consumer<ByteBuffer> out) {
                        out.accept(data);
                        step.accept("/body");
                    }

                    @Override
                    public void finish(Consumer<ByteBuffer> out) {
                        step.accept("/finish");
                    }

                    @Override
                    public void close() {
                        super.close();
                        step.accept("/close");
                    }
                });
                step.accept("/head");
            });
        };
        RawClient client = forwarding(exchange -> exchange.send(200, "ok"), faulty);

        assertThat(client.get("a.test", "/filter").status()).isEqualTo(500);
        assertThat(client.get("a.test", "/head").status()).isEqualTo(500);
        assertCut(proxy.client(), "/body");
        assertCut(proxy.client(), "/finish");
        assertThat(client.get("a.test", "/close").text()).isEqualTo("ok");
        assertThat(client.get("a.test", "/").text()).isEqualTo("ok");
        assertThat(proxy.server().failing()).isEmpty();
    }

    @Test
    void aStageThatKeepsItsRequestCannotEditTheResponseOfAnotherClient() throws Exception {
        ResponseFilter careless = request -> {
            if (request.info().path().equals("/login")) {
                request.addStage(response -> request.editResponse(HeaderEdit.add("Set-Cookie", "user=anna")));
            }
        };
        Map<String, Responder.Call> calls = new ConcurrentHashMap<>();
        RawClient anna = responding(call -> calls.put(call.request().path(), call), careless);
        anna.head("GET /login HTTP/1.1", "Host: a.test");
        await().until(() -> calls.size() == 1);
        RawClient other = proxy.client().head("GET / HTTP/1.1", "Host: a.test");
        await().until(() -> calls.size() == 2);

        calls.get("/login").execute(() -> calls.get("/login").reply(LocalReply.of(200)));
        int status = anna.response().status();
        calls.get("/").execute(() -> calls.get("/").reply(LocalReply.of(200)));

        assertThat(other.response().head().all("Set-Cookie")).isEmpty();
        assertThat(status).isEqualTo(500);
    }

    @Test
    void theLimitOfAFilterHoldsForABodyOfAnnouncedLength() throws Exception {
        RequestFilter limit = request -> {
            request.limitBody(2);
            return null;
        };
        RawClient client = responding(call -> call.read(data -> call.reply(LocalReply.of(200))), limit);

        client.head("POST / HTTP/1.1", "Host: a.test", "Content-Length: 2").send("ab");
        assertThat(client.response().status()).isEqualTo(200);
        client.head("POST / HTTP/1.1", "Host: a.test", "Content-Length: 3").send("abc");
        assertThat(client.response().status()).isEqualTo(413);
    }

    @Test
    void aResponderComesAfterAllFiltersAndSeesTheirEdits() throws Exception {
        RequestFilter login = request -> {
            request.editRequest(HeaderEdit.set("User", "anna"));
            return request.info().path().equals("/closed") ? LocalReply.of(403) : null;
        };
        RawClient client = responding(
                call -> call.reply(LocalReply.of(
                        200, "text/plain", call.request().header("User").orElseThrow())),
                login);

        assertThat(client.get("a.test", "/", "User: root").text()).isEqualTo("anna");
        assertThat(client.get("a.test", "/%63losed").status()).isEqualTo(403);
    }

    private static void echo(Responder.Call call) {
        call.read(data -> {
            if (data.hasRemaining()) {
                call.write(data);
                call.runWhenWritable(() -> echo(call));
            } else {
                call.end();
            }
        });
    }

    @Test
    void aResponderReadsTheBodyAndStreamsThroughAStage() throws Exception {
        RawClient client = responding(
                call -> {
                    echo(call);
                    call.sendHead(200, List.of(), -1);
                },
                transforming(Doubling::new));
        client.head("POST / HTTP/1.1", "Host: a.test", "Transfer-Encoding: chunked", "Expect: 100-continue");

        assertThat(client.responseHead().status()).isEqualTo(100);
        assertThat(client.send("1\r\na\r\n1\r\nb\r\n0\r\n\r\n").response().text())
                .isEqualTo("aabb!");
    }

    @Test
    @Tag(Part.SCENARIOS)
    void aClientThatDoesNotReadStopsTheResponderAndSoItsOwnUpload() throws Exception {
        RawClient client = responding(call -> {
            call.sendHead(200, List.of(), HUGE);
            echo(call);
        });
        client.head("POST / HTTP/1.1", "Host: a.test", "Content-Length: " + HUGE);
        AtomicLong sent = new AtomicLong();
        new Thread(() -> {
                    for (byte[] part = new byte[1 << 16]; sent.get() < HUGE; sent.addAndGet(part.length)) {
                        client.sendAsFarAsTaken(part);
                    }
                })
                .start();

        assertStalls(sent);
        assertThat(client.body("POST", client.responseHead()).transferTo(OutputStream.nullOutputStream()))
                .isEqualTo(HUGE);
    }

    private static void flood(Responder.Call call) {
        while (call.isWritable()) {
            call.write(ByteBuffer.allocate(1 << 14));
        }
        call.runWhenWritable(() -> flood(call));
    }

    @Test
    void anEndlessResponderLetsOthersHaveTheirTurnAndEndsWithTheProxy() throws Exception {
        download(responding(
                call -> {
                    call.sendHead(200, List.of(), -1);
                    flood(call);
                },
                transforming(() -> (data, out) -> {})));

        assertThat(proxy.client()
                        .head("HEAD / HTTP/1.1", "Host: a.test")
                        .response("HEAD")
                        .status())
                .isEqualTo(200);
        proxy.server().close();
    }

    @Test
    void aFaultyResponderFailsOnlyItsRequest() throws Exception {
        proxy.start(local(call -> {
                    switch (call.request().path()) {
                        case "/throws" -> throw new IllegalStateException("on purpose");
                        case "/silent" -> {}
                        default -> {
                            call.sendHead(200, List.of(), 3);
                            call.write(bytes(call.request().path()));
                            call.end();
                        }
                    }
                })
                .firstByte(Duration.ofMillis(300)));
        RawClient client = proxy.client();

        assertThat(client.get("a.test", "/throws").status()).isEqualTo(500);
        await().until(() -> open.get() == 0);
        client.head("GET /silent HTTP/1.1", "Host: a.test");
        await().until(() -> open.get() == 1);
        proxy.advanceUntil(() -> open.get() == 0);
        assertThat(client.response().status()).isEqualTo(504);
        assertCut(proxy.client(), "/");
        assertCut(proxy.client(), "/long");
        assertThat(client.get("a.test", "/ok").text()).isEqualTo("/ok");
    }
}
