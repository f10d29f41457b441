package io.scrimplb.proxy.upstream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.balance.Balancer;
import io.scrimplb.proxy.balance.EndpointTokens;
import io.scrimplb.proxy.balance.RequestView;
import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.endpoint.EndpointKey;
import io.scrimplb.proxy.endpoint.EndpointState;
import io.scrimplb.proxy.endpoint.SlowStart;
import io.scrimplb.proxy.health.EjectionReason;
import io.scrimplb.proxy.health.HealthInputs;
import io.scrimplb.proxy.health.Outcome;
import io.scrimplb.proxy.health.Responsiveness;
import io.scrimplb.proxy.health.RetryBudget;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.HashKey;
import io.scrimplb.proxy.spec.QueueSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.proxy.telemetry.ApplicationCounters;
import io.scrimplb.proxy.telemetry.EndpointCounters;
import io.scrimplb.proxy.transport.DetachedLoop;
import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.socket.SocketApi;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Requests for endpoints that take one at a time. */
final class AttemptTest {
    private static final BalancePolicy STICKY = new BalancePolicy.Sticky(BalancePolicy.P2C);
    private static final EventLoops LOOPS = EventLoops.single(SocketApi.NIO);

    private final Loop loop = LOOPS.loops().get(0);
    private final RequestQueue queue = new RequestQueue();
    private final Endpoint one = endpoint(1);
    private final Endpoint other = endpoint(2);
    private final Attempt attempt = new Attempt(loop, new EndpointTrials());

    @AfterAll
    static void close() {
        LOOPS.close();
    }

    private static Endpoint endpoint(int port) {
        EndpointKey key = new EndpointKey("app", new InetSocketAddress("127.0.0.1", port), "m" + port);
        return new Endpoint(
                key,
                100,
                new EndpointState(new EndpointCounters("app", "b" + port, 1), null),
                "",
                null,
                "",
                Optional.empty());
    }

    private static Upstream upstream(RequestQueue queue, Endpoint... endpoints) {
        return upstream(BalancePolicy.P2C, queue, endpoints);
    }

    private static Upstream upstream(BalancePolicy policy, RequestQueue queue, Endpoint... endpoints) {
        List<Endpoint> all = List.of(endpoints);
        AtomicInteger cursor = new AtomicInteger();
        return Upstream.plain(
                new UpstreamSpec("app", policy, List.of()).with(new QueueSpec(1, 10, Duration.ofMillis(1))),
                new Upstream.State(
                        new ApplicationCounters("app", 1),
                        queue,
                        new RetryBudget(),
                        new Responsiveness(),
                        cursor,
                        System.nanoTime()),
                all,
                Balancer.compile(policy, all, cursor, EndpointTokens.OPEN));
    }

    private void waitsFor(Upstream upstream) {
        attempt.setUpstream(upstream);
        assertThat(attempt.pickNext()).isNull();
        assertThat(attempt.waitForEndpoint(() -> {})).isTrue();
    }

    @Test
    void aRequestThatWaitedGetsAnEndpointThatIsNotFitIfThereIsNoOther() {
        Upstream upstream = upstream(queue, one);
        one.state().health().configure(HealthInputs.member(true, false));
        one.state().attemptBegun();
        waitsFor(upstream);

        one.state().attemptEnded();

        assertThat(attempt.recheck(upstream)).isTrue();
        assertThat(attempt.pickNext()).isSameAs(one);
    }

    @Test
    void aRequestThatWaitsIsNotUsedToTryAnEndpointThatAcceptsNoConnections() {
        one.state().health().ejection().eject(EjectionReason.UNREACHABLE, loop.now());
        one.state().attemptBegun();
        Upstream upstream = upstream(queue, one);
        waitsFor(upstream);

        one.state().attemptEnded();

        assertThat(attempt.recheck(upstream)).isFalse();
    }

    @Test
    void aRequestWaitsForAFullEndpointAndDoesNotGoToOneThatIsNotFit() {
        other.state().health().configure(HealthInputs.member(true, false));
        one.state().attemptBegun();
        Upstream upstream = upstream(queue, one, other);

        waitsFor(upstream);
        assertThat(attempt.recheck(upstream)).isFalse();
        one.state().attemptEnded();

        assertThat(attempt.recheck(upstream)).isTrue();
        assertThat(attempt.pickNext()).isSameAs(one);
    }

    @Test
    void whoMissesAnEndpointDoesNotWaitLongerThanOthers() {
        Upstream upstream = upstream(queue, one);
        one.state().attemptBegun();
        waitsFor(upstream);
        await().until(attempt::hasWaited);
        one.state().attemptEnded();
        assertThat(attempt.recheck(upstream)).isTrue();
        // Another event loop is quicker.
        one.state().attemptBegun();

        assertThat(attempt.pickNext()).isNull();
        assertThat(attempt.waitForEndpoint(() -> {})).isTrue();

        assertThat(attempt.hasWaited()).isTrue();
    }

    @Test
    void aRequestLeavesTheQueueInWhichItWaitedAlsoIfTheApplicationWasRemovedAndCameBack() {
        waitsFor(upstream(queue));
        RequestQueue next = new RequestQueue();

        assertThat(attempt.recheck(upstream(next, one))).isTrue();

        assertThat(queue.size()).isZero();
        assertThat(next.size()).isZero();
    }

    @Test
    void theRetriesOfAllRequestsAreLimitedToFiftyAndAFifthOfTheAttempts() {
        Loop stopped = DetachedLoop.make();
        Attempt each = new Attempt(stopped, new EndpointTrials());
        Upstream upstream = upstream(queue, one, other);
        int retries = 0;

        for (int i = 0; i < 400; i++) {
            each.setUpstream(upstream);
            each.pickNext();
            each.end(Outcome.TIMEOUT);
            retries += each.pickNext() == null ? 0 : 1;
            each.reset();
        }

        DetachedLoop.close(stopped);
        assertThat(retries).isCloseTo(50 + (400 + retries) / 5, within(1));
    }

    /** A deploy waits for requests, but not for streams. */
    @Test
    void aLongRequestDoesNotCountAsAStreamBecauseAnEarlierOneDid() {
        Upstream upstream = upstream(queue, one);
        attempt.setUpstream(upstream);
        attempt.pickNext();
        attempt.openEnded(true);
        attempt.reset();

        attempt.setUpstream(upstream);
        attempt.pickNext();
        attempt.updateAge(loop.now() + Duration.ofHours(1).toNanos());
        assertThat(one.state().streams()).isZero();

        attempt.reset();
        assertThat(one.state().streams()).isZero();
    }

    @Test
    void aRequestDoesNotStopWaitingBecauseAnEarlierOneWaitedForAWithdrawal() {
        AtomicLong nanos = new AtomicLong();
        Loop stopped = DetachedLoop.withClock(nanos::get);
        Attempt each = new Attempt(stopped, new EndpointTrials());
        each.setUpstream(upstream(queue, one));
        each.pickNext();
        each.end(Outcome.TIMEOUT);
        assertThat(each.pickNext()).isNull();
        assertThat(each.waitForWithdrawal(() -> {})).isTrue();
        each.reset();
        nanos.addAndGet(Duration.ofHours(1).toNanos());
        stopped.tick();

        Upstream full = upstream(queue, other);
        other.state().attemptBegun();
        each.setUpstream(full);
        assertThat(each.waitForEndpoint(() -> {})).isTrue();

        assertThat(each.hasWaitedForWithdrawal(full)).isFalse();
        DetachedLoop.close(stopped);
    }

    @Test
    void whenNoEndpointAcceptsConnectionsARequestOpensOnlyAFew() {
        long slow = Duration.ofSeconds(1).toNanos();
        attempt.setUpstream(upstream(queue, one, other));
        Endpoint first = attempt.pickNext();
        assertThat(first).isNotNull();
        Endpoint second = first == one ? other : one;

        assertThat(attempt.isSlow(first, slow, 3)).isTrue();
        second.state().health().ejection().eject(EjectionReason.UNREACHABLE, loop.now());

        assertThat(attempt.isSlow(first, slow, 2)).isTrue();
        assertThat(attempt.isSlow(first, slow, 3)).isFalse();
    }

    /** A request of a client that has this cookie. */
    private record WithCookie(String value) implements RequestView {
        @Override
        public InetAddress client() {
            return InetAddress.getLoopbackAddress();
        }

        @Override
        public @Nullable String header(String name) {
            return null;
        }

        @Override
        public String cookie(String name) {
            return value;
        }

        @Override
        public String path() {
            return "/";
        }
    }

    @Test
    void aClientWithASessionWaitsForItsEndpoint() {
        Upstream upstream = upstream(STICKY, queue, one, other);
        attempt.setUpstream(upstream);
        Endpoint own = attempt.pickNext();
        assertThat(own).isNotNull();
        String cookie = attempt.cookie();
        assertThat(cookie).isNotNull();
        Attempt later = new Attempt(loop, new EndpointTrials());
        later.setUpstream(upstream);
        later.describe(new WithCookie(cookie.substring(cookie.indexOf('=') + 1, cookie.indexOf(';'))));

        assertThat(later.pickNext()).isNull();
        assertThat(later.waitForEndpoint(() -> {})).isTrue();
        attempt.end(Outcome.ANSWERED);

        assertThat(later.recheck(upstream)).isTrue();
        assertThat(later.pickNext()).isSameAs(own);
    }

    private static Stream<BalancePolicy> withSessions() {
        return Stream.of(STICKY, new BalancePolicy.Hash(HashKey.CLIENT));
    }

    /** Sends a client's first request, which stays in flight. Returns its second one. */
    private Attempt secondRequest(BalancePolicy policy) {
        Upstream upstream = upstream(policy, queue, one, other);
        attempt.setUpstream(upstream);
        attempt.describe(new WithCookie(""));
        attempt.pickNext();
        String cookie = Objects.requireNonNullElse(attempt.cookie(), "=;");
        Attempt later = new Attempt(loop, new EndpointTrials());
        later.setUpstream(upstream);
        later.describe(new WithCookie(cookie.substring(cookie.indexOf('=') + 1, cookie.indexOf(';'))));
        return later;
    }

    @ParameterizedTest
    @MethodSource("withSessions")
    void noGuessMovesASession(BalancePolicy policy) {
        Attempt later = secondRequest(policy);
        Endpoint own = Objects.requireNonNull(attempt.endpoint());
        own.state().health().configure(HealthInputs.member(true, false));
        own.state().health().ejection().eject(EjectionReason.SILENT, loop.now());
        own.state().setSlowStart(new SlowStart(loop.now(), Duration.ofHours(1).toNanos()));

        assertThat(later.pickNext()).as("while it is full").isNull();
        attempt.end(Outcome.ANSWERED);
        assertThat(later.pickNext()).isSameAs(own);
        assertThat(later.isSlow(own, Duration.ofMillis(1_200).toNanos(), 1))
                .as("after a lost packet")
                .isFalse();
    }

    @ParameterizedTest
    @MethodSource("withSessions")
    void aSessionLeavesAnEndpointThatRefusesConnections(BalancePolicy policy) {
        Attempt later = secondRequest(policy);
        Endpoint own = attempt.endpoint();
        attempt.end(Outcome.REFUSED);

        assertThat(later.pickNext()).isNotNull().isNotSameAs(own);
    }
}
