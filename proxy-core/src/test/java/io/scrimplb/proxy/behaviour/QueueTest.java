package io.scrimplb.proxy.behaviour;

import static io.scrimplb.testing.Patience.NEVER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.RawResponse;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.Condition;
import io.scrimplb.proxy.spec.ConditionalSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.QueueSpec;
import io.scrimplb.proxy.spec.RespondSpec;
import java.io.IOException;
import java.net.SocketException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Requests that wait because their application has no endpoint for them at the moment. */
final class QueueTest {
    private static final int NO_LIMIT = Integer.MAX_VALUE;
    private static final Duration SHORT = Duration.ofMillis(300);
    private static final QueueSpec HALF_A_MINUTE = new QueueSpec(NO_LIMIT, 10, Duration.ofSeconds(30));

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private RawClient sent(String target) throws IOException {
        return proxy.client().head("POST " + target + " HTTP/1.1", "Host: a.test", "Content-Length: 0");
    }

    private void awaitActive(int requests) {
        await().until(() -> proxy.server().activeExchanges() == requests);
    }

    @ParameterizedTest
    @EnumSource
    void aRequestToAnApplicationWithoutAnEndpointWaitsForOne(EndpointKind kind) throws Exception {
        proxy.start(kind.spec().queue(new QueueSpec(NO_LIMIT, 10, NEVER)));
        CompletableFuture<Boolean> answered = ask(kind);
        awaitActive(1);

        proxy.swap(kind.spec(kind.start(proxy)));

        assertThat(answered.join()).isTrue();
    }

    private CompletableFuture<Boolean> ask(EndpointKind kind) {
        return CompletableFuture.supplyAsync(() -> {
            try {
                return kind.answers(proxy);
            } catch (IOException e) {
                return false;
            }
        });
    }

    /** Returns whether a new request or session is queued. If so, it is served by an endpoint that then goes away. */
    private boolean waits(EndpointKind kind) {
        CompletableFuture<Boolean> answered = ask(kind);
        await().until(() -> answered.isDone()
                || proxy.server().traffic().conditions().iterator().next().waiting() > 0);
        if (answered.isDone()) {
            return false;
        }
        proxy.swap(kind.spec(kind.start(proxy)).queue(HALF_A_MINUTE));
        assertThat(answered.join()).isTrue();
        proxy.swap(kind.spec().queue(HALF_A_MINUTE));
        return true;
    }

    @ParameterizedTest
    @EnumSource(names = {"HTTP", "TCP"})
    void requestsWaitOnlyForTwoMinutesAfterTheLastEndpointHasGone(EndpointKind kind) {
        proxy.start(kind.spec(kind.start(proxy)).queue(HALF_A_MINUTE));
        proxy.passTime(Duration.ofMinutes(10));
        proxy.swap(kind.spec().queue(HALF_A_MINUTE));

        proxy.passTime(Duration.ofSeconds(119));
        assertThat(waits(kind)).isTrue();

        proxy.passTime(Duration.ofSeconds(119));
        proxy.swap(kind.spec().queue(new QueueSpec(NO_LIMIT, 11, Duration.ofSeconds(30))));
        proxy.passTime(Duration.ofSeconds(2));
        assertThat(waits(kind)).isFalse();

        proxy.swap(kind.spec(kind.start(proxy)).queue(HALF_A_MINUTE));
        proxy.swap(kind.spec().queue(HALF_A_MINUTE));
        assertThat(waits(kind)).as("after the next stop").isTrue();
    }

    @ParameterizedTest
    @CsvSource({"119, true", "121, false"})
    void withoutAnyEndpointSoFarTheTwoMinutesCountFromTheStart(int seconds, boolean waits) {
        proxy.start(SpecBuilder.webTo().queue(HALF_A_MINUTE));

        proxy.passTime(Duration.ofSeconds(seconds));

        assertThat(waits(EndpointKind.HTTP)).isEqualTo(waits);
    }

    @Test
    void requestsWaitAgainWhileTheApplicationIsStartingButNotAfterItHasCrashed() {
        proxy.start(SpecBuilder.webTo().queue(HALF_A_MINUTE));
        proxy.passTime(Duration.ofMinutes(17));

        proxy.swap(SpecBuilder.webTo().queue(HALF_A_MINUTE.withStarting(true)));
        proxy.swap(SpecBuilder.webTo().queue(HALF_A_MINUTE));
        assertThat(waits(EndpointKind.HTTP)).isFalse();

        proxy.swap(SpecBuilder.webTo().queue(HALF_A_MINUTE.withStarting(true)));
        assertThat(waits(EndpointKind.HTTP)).isTrue();
    }

    @Test
    void aRequestThatIsQueuedKeepsItsPlaceBeyondTheTwoMinutes() {
        proxy.start(SpecBuilder.webTo().queue(HALF_A_MINUTE));
        proxy.passTime(Duration.ofSeconds(110));
        CompletableFuture<Boolean> answered = ask(EndpointKind.HTTP);
        proxy.awaitQueued();

        proxy.passTime(Duration.ofSeconds(20));
        proxy.swap(SpecBuilder.webTo(EndpointKind.HTTP.start(proxy)).queue(HALF_A_MINUTE));

        assertThat(answered.join()).isTrue();
    }

    @Test
    void aRequestWaitsWhileTheApplicationRestarts() throws Exception {
        HttpEndpoint application = proxy.with(HttpEndpoint.named("up"));
        proxy.start(SpecBuilder.webTo(application.address()).queue(new QueueSpec(NO_LIMIT, 10, NEVER)));
        assertThat(proxy.client().get("a.test", "/").text()).isEqualTo("up");
        application.stopAccepting();
        application.closeConnections();
        await().until(() -> application.open() == 0);

        RawClient client = sent("/");
        await().until(() -> proxy.server().failing().size() == 1);
        application.acceptAgain();
        proxy.runClock();

        assertThat(client.response("POST").text()).isEqualTo("up");
    }

    @Test
    void aRequestThatHasWaitedInVainGets503() throws Exception {
        proxy.runClock();
        proxy.start(SpecBuilder.webTo().queue(new QueueSpec(NO_LIMIT, 10, SHORT)));

        RawResponse response = proxy.client().get("a.test", "/");

        assertThat(response.status()).isEqualTo(503);
        assertThat(response.head().value("Retry-After")).isEqualTo("5");
        assertThat(response.head().value("X-Scrimp-Error")).isEqualTo("no-endpoint");
    }

    @ParameterizedTest
    @EnumSource(names = {"HTTP", "TCP"})
    void theDefaultWaitIsFiveSeconds(EndpointKind kind) throws Exception {
        proxy.start(kind.spec().queue(QueueSpec.DEFAULT));
        CompletableFuture<Boolean> answered = ask(kind);
        proxy.awaitQueued();

        proxy.assertExpiresAfter(Duration.ofSeconds(5), () -> proxy.server().activeExchanges() == 0);

        assertThat(answered.join()).isFalse();
    }

    @Test
    void whenTheQueueIsFullFurtherRequestsGet503AtOnceUntilSomebodyLeaves() throws Exception {
        proxy.start(SpecBuilder.webTo().queue(new QueueSpec(NO_LIMIT, 2, NEVER)));
        RawClient first = sent("/1");
        sent("/2");
        awaitActive(2);
        assertThat(sent("/3").response("POST").status()).isEqualTo(503);

        first.reset();
        awaitActive(1);
        RawClient next = sent("/4");
        awaitActive(2);
        HttpEndpoint application = proxy.with(HttpEndpoint.named("up"));
        proxy.swap(SpecBuilder.webTo(application.address()));

        assertThat(next.response("POST").text()).isEqualTo("up");
    }

    @Test
    void anEndpointNeverGetsMoreRequestsThanItMayHaveAndTheOthersWaitInOrder() throws Exception {
        Semaphore release = new Semaphore(0);
        AtomicInteger current = new AtomicInteger();
        AtomicInteger most = new AtomicInteger();
        List<String> order = new ArrayList<>();
        HttpEndpoint application = proxy.with(HttpEndpoint.start(exchange -> {
            most.accumulateAndGet(current.incrementAndGet(), Math::max);
            synchronized (order) {
                order.add(exchange.target());
            }
            release.acquireUninterruptibly();
            current.decrementAndGet();
            exchange.send(200, exchange.target());
        }));
        proxy.start(SpecBuilder.webTo(application.address()).queue(new QueueSpec(1, 3, NEVER)));
        List<RawClient> clients = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            clients.add(sent("/" + i));
            awaitActive(i + 1);
        }
        RawResponse refused = sent("/refused").response("POST");
        assertThat(refused.status()).isEqualTo(503);
        assertThat(refused.head().value("X-Scrimp-Error")).isEqualTo("overloaded");

        release.release(4);

        for (int i = 0; i < 4; i++) {
            assertThat(clients.get(i).response("POST").text()).isEqualTo("/" + i);
        }
        assertThat(most).hasValue(1);
        assertThat(order).containsExactly("/0", "/1", "/2", "/3");
    }

    private RawClient sentBy(String address, String target) throws IOException {
        return proxy.client()
                .send("PROXY TCP4 " + address + " 127.0.0.1 1234 80\r\n")
                .head("POST " + target + " HTTP/1.1", "Host: a.test", "Content-Length: 0");
    }

    @Test
    void aClientWithManyRequestsDoesNotShutOutTheOthers() throws Exception {
        Semaphore release = new Semaphore(0);
        List<String> order = new CopyOnWriteArrayList<>();
        HttpEndpoint application = proxy.with(HttpEndpoint.start(exchange -> {
            order.add(exchange.target());
            release.acquireUninterruptibly();
            exchange.send(200, exchange.target());
        }));
        proxy.start(SpecBuilder.webTo(application.address())
                .queue(new QueueSpec(1, 3, NEVER))
                .trusted("127.0.0.0/8"));
        List<RawClient> greedy = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            greedy.add(sentBy("10.0.0.1", "/" + i));
            awaitActive(i + 1);
        }

        RawClient other = sentBy("10.0.0.2", "/other");

        assertThat(greedy.get(3).response("POST").status()).isEqualTo(503);
        release.release(4);
        assertThat(other.response("POST").text()).isEqualTo("/other");
        assertThat(greedy.get(2).response("POST").text()).isEqualTo("/2");
        assertThat(order).containsExactly("/0", "/1", "/other", "/2");
    }

    @ParameterizedTest
    @EnumSource
    void aRequestThatHasWaitedDoesNotGetPastAFilterThatHasComeMeanwhile(EndpointKind kind) throws Exception {
        proxy.start(kind.spec().queue(new QueueSpec(NO_LIMIT, 10, NEVER)));
        CompletableFuture<Boolean> answered = CompletableFuture.supplyAsync(() -> {
            try {
                return kind.answers(proxy);
            } catch (SocketException reset) {
                return false;
            } catch (IOException e) {
                throw new IllegalStateException(e);
            }
        });
        awaitActive(1);

        proxy.swap(kind.spec(kind.start(proxy)).filters(new AllowSpec(List.of("192.0.2.0/24"))));

        assertThat(answered.join()).isFalse();
    }

    @Test
    void aRequestThatHasWaitedMayNotBeAnsweredByAFallbackThatNobodyHasChecked() throws Exception {
        FilterSpec closed = ConditionTest.when("suffixes=.php", new AllowSpec(List.of("192.0.2.0/24")));
        HttpEndpoint files = proxy.with(HttpEndpoint.start(exchange ->
                exchange.send(200, exchange.head().all("Scrimp-File").toString())));
        proxy.start(
                SpecBuilder.webTo().queue(new QueueSpec(NO_LIMIT, 10, NEVER)).filters(closed));
        RawClient client = sent("/missing");
        // The request, and the question about its destination.
        awaitActive(2);

        proxy.swap(SpecBuilder.webTo(files.address()).filters(closed));

        assertThat(client.response("POST").text()).isEqualTo("[none]");
    }

    @Test
    void aRequestThatHasWaitedIsServedIfTheSamePathsAreClosed() throws Exception {
        Condition admin =
                new Condition(List.of(), List.of("/admin"), List.of(), List.of(), List.of(), List.of(), Map.of());
        FilterSpec closed = new ConditionalSpec(admin, List.of(), new RespondSpec(503, "", RespondSpec.PLAIN_TEXT, ""));
        proxy.start(
                SpecBuilder.webTo().queue(new QueueSpec(NO_LIMIT, 10, NEVER)).filters(closed));
        RawClient client = sent("/");
        awaitActive(2);

        proxy.swap(SpecBuilder.webTo(proxy.with(HttpEndpoint.named("up")).address())
                .filters(closed.map(other -> new RespondSpec(404, "", RespondSpec.PLAIN_TEXT, ""))));

        assertThat(client.response("POST").text()).isEqualTo("up");
    }
}
