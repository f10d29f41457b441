package io.scrimplb.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.partners.EndpointExchange;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.RawResponse;
import io.scrimplb.proxy.partners.ReceivedBody;
import io.scrimplb.proxy.spec.CacheSpec;
import io.scrimplb.proxy.transport.loop.MemoryBudget;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Requests for the same missing object share one fetch, on any event loop. */
final class CacheCollapsingTest {
    private static final CacheSpec FIVE_SECONDS = new CacheSpec(true, Duration.ofSeconds(5));
    private static final String CHUNKED = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n";
    private static final int VISITORS = 6;

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture().loops(2);

    private final Semaphore steps = new Semaphore(0);
    private final AtomicInteger arrived = new AtomicInteger();
    private volatile HttpEndpoint.Handler application;

    @BeforeEach
    void start() {
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.start(exchange -> {
            // A test may change the handler as soon as it sees the request.
            HttpEndpoint.Handler handler = application;
            arrived.incrementAndGet();
            handler.handle(exchange);
        }));
        proxy.start(SpecBuilder.webTo(endpoint.address()).filters(FIVE_SECONDS));
    }

    @AfterEach
    void releaseApplication() {
        steps.release(1000);
    }

    /** Lets the application answer once the test allows it. */
    private void answerLater(HttpEndpoint.Handler answer) {
        application = exchange -> {
            steps.acquireUninterruptibly();
            answer.handle(exchange);
        };
    }

    private RawClient ask(String... headers) throws IOException {
        return proxy.client()
                .head(Stream.concat(Stream.of("GET / HTTP/1.1", "Host: a.test"), Stream.of(headers))
                        .toArray(String[]::new));
    }

    /** Returns a leader, whose request has reached the application, and the visitors who wait for its response. */
    private List<RawClient> crowd(IntFunction<String> header) throws IOException {
        proxy.awaitNothingInFlight();
        int before = arrived.get();
        List<RawClient> visitors = new ArrayList<>(List.of(ask(header.apply(0))));
        await().until(() -> arrived.get() == before + 1);
        while (visitors.size() < VISITORS) {
            visitors.add(ask(header.apply(visitors.size())));
        }
        await().until(() -> proxy.server().activeExchanges() == VISITORS + 1);
        proxy.step(Duration.ZERO);
        return visitors;
    }

    private List<RawClient> crowd() throws IOException {
        return crowd(visitor -> "User-Agent: " + visitor);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void allVisitorsReadOneResponseAsItArrives(boolean isChunked) throws Exception {
        answerLater(exchange -> {
            exchange.raw(isChunked ? CHUNKED + "5\r\nfirst\r\n" : "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nfirst");
            steps.acquireUninterruptibly();
            exchange.raw(isChunked ? "4\r\nlast\r\n0\r\n\r\n" : "last");
        });
        List<RawClient> visitors = crowd();
        steps.release();
        visitors.add(ask());

        List<ReceivedBody> bodies = new ArrayList<>();
        for (RawClient visitor : visitors) {
            ReceivedBody body = visitor.body("GET", visitor.responseHead());
            assertThat(body.readNBytes(5)).asString().isEqualTo("first");
            bodies.add(body);
        }
        visitors.get(0).reset();
        steps.release();

        for (ReceivedBody body : bodies.subList(1, bodies.size())) {
            assertThat(body.readAllBytes()).asString().isEqualTo("last");
        }
        assertThat(ask().response().text()).isEqualTo("firstlast");
        assertThat(arrived).hasValue(1);
    }

    @Test
    void aLeaderWhoLeavesDoesNotTakeTheFetchAway() throws Exception {
        answerLater(exchange -> exchange.send(200, "page"));
        List<RawClient> visitors = crowd();
        visitors.remove(0).reset();
        await().until(() -> proxy.server().activeExchanges() == VISITORS);
        steps.release();

        for (RawClient visitor : visitors) {
            assertThat(visitor.response().text()).isEqualTo("page");
        }
        assertThat(arrived).hasValue(1);
    }

    @Test
    void aFetchEndsWhenEverybodyHasLeft() throws Exception {
        application = EndpointExchange::discardUntilClosed;
        for (RawClient visitor : crowd()) {
            visitor.reset();
        }
        await().until(() -> proxy.server().activeExchanges() == 0);
    }

    @Test
    void aLostRequestIsFollowedByOneMoreAndNotByTheCrowd() throws Exception {
        application = EndpointExchange::discardUntilClosed;
        List<RawClient> visitors = crowd();
        answerLater(exchange -> exchange.send(200, "page"));

        proxy.step(Duration.ofSeconds(5));
        await().until(() -> arrived.get() == 2);
        steps.release();
        for (RawClient visitor : visitors) {
            assertThat(visitor.response().text()).isEqualTo("page");
        }
        assertThat(arrived).hasValue(2);
    }

    @Test
    void oneUsersLongPollHoldsUpOtherUsersForOnlyASecond() throws Exception {
        application = EndpointExchange::discardUntilClosed;
        List<RawClient> users = crowd(user -> "Cookie: " + user);
        application = exchange -> exchange.send(200, exchange.head().value("Cookie"));

        proxy.step(Duration.ofSeconds(1));
        for (int user = 1; user < VISITORS; user++) {
            assertThat(users.get(user).response().text()).isEqualTo("" + user);
        }
    }

    @Test
    void aPageThawsWhenItsApplicationStopsHanging() throws Exception {
        application = exchange -> exchange.send(200, "old");
        ask().response();
        proxy.advance(Duration.ofSeconds(6));
        application = EndpointExchange::discardUntilClosed;
        RawClient leader = ask();
        await().until(() -> arrived.get() == 2);
        proxy.step(Duration.ofSeconds(5));
        assertThat(leader.response().text()).isEqualTo("old");

        application = exchange -> exchange.send(200, "new");
        await().until(() -> ask().response().text().equals("new"));
    }

    @Test
    void aClientWhoPausesALargeDownloadHoldsUpNobody() throws Exception {
        byte[] large = new byte[24 << 20];
        answerLater(exchange -> {
            exchange.raw(CHUNKED + Integer.toHexString(large.length) + "\r\n");
            exchange.out().write(large);
            exchange.raw("\r\n0\r\n\r\n");
        });
        List<RawClient> visitors = crowd();
        steps.release(VISITORS);

        assertThat(visitors.get(1).response().body()).hasSameSizeAs(large);
        assertThat(visitors.get(0).response().body()).hasSameSizeAs(large);
    }

    @Test
    void visitorsOfAPersonalPageWaitForEachOtherOnlyOnce() throws Exception {
        answerLater(exchange -> exchange.send(200, exchange.head().value("User-Agent"), "Set-Cookie: a=1"));
        List<RawClient> visitors = crowd();
        steps.release();
        await().until(() -> arrived.get() == VISITORS);
        for (int later = VISITORS; later < 2 * VISITORS; later++) {
            visitors.add(ask("User-Agent: " + later));
        }
        await().until(() -> arrived.get() == 2 * VISITORS);

        steps.release(2 * VISITORS - 1);
        for (int visitor = 0; visitor < visitors.size(); visitor++) {
            assertThat(visitors.get(visitor).response().text()).isEqualTo("" + visitor);
        }
    }

    @Test
    void otherVariantsAreFetchedSideBySide() throws Exception {
        answerLater(exchange -> exchange.send(200, exchange.head().value("Accept-Language"), "Vary: Accept-Language"));
        List<RawClient> visitors = crowd(visitor -> "Accept-Language: l" + visitor % 3);
        steps.release();
        await().until(() -> arrived.get() >= 3);

        steps.release(VISITORS);
        for (int visitor = 0; visitor < VISITORS; visitor++) {
            assertThat(visitors.get(visitor).response().text()).isEqualTo("l" + visitor % 3);
        }
    }

    @Test
    void duringARefreshTheOtherVisitorsGetTheOldPage() throws Exception {
        application = exchange -> exchange.send(200, "old");
        ask().response();
        proxy.advance(Duration.ofSeconds(6));
        answerLater(exchange -> exchange.send(200, "new"));

        RawClient leader = ask();
        await().until(() -> arrived.get() == 2);
        RawResponse other = ask().response();
        assertThat(other.text() + " " + other.head().value("Cache-Status"))
                .isEqualTo("old scrimp; hit; detail=stale; ttl=-1");
        steps.release();
        assertThat(leader.response().text()).isEqualTo("new");
    }

    @Test
    void aSlowRefreshGoesOnWithoutItsLeader() throws Exception {
        application = exchange -> exchange.send(200, "old");
        ask().response();
        proxy.advance(Duration.ofSeconds(6));
        answerLater(exchange -> exchange.send(200, "new"));

        RawClient leader = ask();
        await().until(() -> arrived.get() == 2);
        proxy.step(Duration.ofSeconds(5));
        assertThat(leader.response().text()).isEqualTo("old");
        steps.release();
        proxy.awaitNothingInFlight();
        assertThat(ask().response().text()).isEqualTo("new");
    }

    @Test
    void aResponseThatBreaksOffIsNeitherCompletedNorStored() throws Exception {
        answerLater(exchange -> {
            exchange.raw(CHUNKED + "4\r\nhalf\r\n");
            steps.acquireUninterruptibly();
            exchange.closeAfterwards();
        });
        List<RawClient> visitors = crowd();
        steps.release();
        List<ReceivedBody> bodies = new ArrayList<>();
        for (RawClient visitor : visitors) {
            bodies.add(visitor.body("GET", visitor.responseHead()));
        }
        steps.release();

        bodies.forEach(body -> assertThatIOException().isThrownBy(body::readAllBytes));
        application = exchange -> exchange.send(200, "whole");
        assertThat(ask().response().text()).isEqualTo("whole");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aLargeObjectPassesThroughToEverybody(boolean isChunked) throws Exception {
        byte[] large = new byte[9 << 20];
        new Random(1).nextBytes(large);
        answerLater(exchange -> {
            exchange.raw(
                    isChunked
                            ? CHUNKED + "900000\r\n"
                            : "HTTP/1.1 200 OK\r\nContent-Length: " + large.length + "\r\n\r\n");
            exchange.out().write(large);
            exchange.raw(isChunked ? "\r\n0\r\n\r\n" : "");
        });
        List<RawClient> visitors = crowd();
        steps.release(VISITORS);

        ExecutorService readers = Executors.newCachedThreadPool();
        List<Callable<Boolean>> reads = visitors.stream()
                .<Callable<Boolean>>map(
                        visitor -> () -> Arrays.equals(visitor.response().body(), large))
                .toList();
        for (Future<Boolean> isIntact : readers.invokeAll(reads)) {
            assertThat(isIntact.get()).isTrue();
        }
        readers.shutdown();
        assertThat(proxy.server().traffic().cacheUsage().get("app").objects()).isZero();
        MemoryBudget memory = proxy.server().memory();
        await().until(() -> memory.limit(MemoryBudget.Area.HEAP) == memory.sharedHeapLimit());
    }

    @Test
    void clientsWhoReadNothingDoNotKeepOthersFromStoredPages() throws Exception {
        String picture = "p".repeat(8_000_000);
        application =
                exchange -> exchange.send(200, exchange.target().equals("/") ? picture.substring(0, 100_000) : picture);
        ask().response();
        MemoryBudget memory = proxy.server().memory();
        long pictures = memory.sharedHeapLimit() / 4 / picture.length() + 1;
        for (int stalled = 0; stalled < pictures; stalled++) {
            RawClient client = proxy.with(RawClient.connect(proxy.web(), 4096));
            client.head("GET /" + stalled + " HTTP/1.1", "Host: a.test").responseHead();
            await().until(() -> memory.limit(MemoryBudget.Area.HEAP) == memory.sharedHeapLimit());
        }

        assertThat(ask().response().head().value("Cache-Status")).contains("hit");
    }

    @Test
    void aReaderWhoMakesProgressIsNotCutOffForAFasterOne() throws Exception {
        byte[] large = new byte[24 << 20];
        answerLater(exchange -> {
            exchange.raw(CHUNKED + Integer.toHexString(large.length) + "\r\n");
            steps.acquireUninterruptibly();
            exchange.out().write(large);
            exchange.raw("\r\n0\r\n\r\n");
        });
        List<RawClient> visitors = crowd();
        for (RawClient gone : visitors.subList(2, VISITORS)) {
            gone.reset();
        }
        steps.release();
        FutureTask<RawResponse> fast = new FutureTask<>(visitors.get(0)::response);
        new Thread(fast).start();

        ReceivedBody slow = visitors.get(1).body("GET", visitors.get(1).responseHead());
        steps.release();
        for (int piece = 0; piece < 24; piece++) {
            assertThat(slow.readNBytes(1 << 20)).hasSize(1 << 20);
            proxy.step(Duration.ofSeconds(5));
        }
        assertThat(fast.get().body()).hasSameSizeAs(large);
    }

    @Test
    void aPurgeAlsoDropsWhatIsBeingFetched() throws Exception {
        answerLater(exchange -> exchange.send(200, "before"));
        RawClient leader = ask();
        await().until(() -> arrived.get() == 1);

        proxy.server().purgeCache("app");
        application = exchange -> exchange.send(200, "after");
        assertThat(ask().response().text()).isEqualTo("after");
        steps.release();
        assertThat(leader.response().text()).isEqualTo("before");
        assertThat(ask().response().text()).isEqualTo("after");
    }
}
