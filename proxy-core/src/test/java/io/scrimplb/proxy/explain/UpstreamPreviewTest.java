package io.scrimplb.proxy.explain;

import static io.scrimplb.testing.Patience.NEVER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.scrimplb.proxy.balance.Balancer;
import io.scrimplb.proxy.balance.EndpointTokens;
import io.scrimplb.proxy.balance.RequestView;
import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.endpoint.EndpointKey;
import io.scrimplb.proxy.endpoint.EndpointLoad;
import io.scrimplb.proxy.endpoint.EndpointState;
import io.scrimplb.proxy.endpoint.SlowStart;
import io.scrimplb.proxy.explain.Explanation.EndpointStep;
import io.scrimplb.proxy.explain.Explanation.Objection;
import io.scrimplb.proxy.explain.Explanation.UpstreamStep;
import io.scrimplb.proxy.health.EjectionReason;
import io.scrimplb.proxy.health.HealthInputs;
import io.scrimplb.proxy.health.HealthState;
import io.scrimplb.proxy.health.Hold;
import io.scrimplb.proxy.health.Outcome;
import io.scrimplb.proxy.health.Responsiveness;
import io.scrimplb.proxy.health.RetryBudget;
import io.scrimplb.proxy.spec.AdminState;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.HashKey;
import io.scrimplb.proxy.spec.QueueSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.proxy.telemetry.ApplicationCounters;
import io.scrimplb.proxy.telemetry.EndpointCounters;
import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.socket.SocketApi;
import io.scrimplb.proxy.upstream.Attempt;
import io.scrimplb.proxy.upstream.EndpointTrials;
import io.scrimplb.proxy.upstream.RequestQueue;
import io.scrimplb.proxy.upstream.Upstream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** What is said about the endpoints is what the attempts of real requests do. */
final class UpstreamPreviewTest {
    private static final EventLoops LOOPS = EventLoops.start(List.of(SocketApi.NIO), 1);
    private static final int REQUESTS = 10_000;
    private static final long MILLI = 1_000_000;

    private final Loop loop = LOOPS.loops().get(0);
    private final AtomicInteger cursor = new AtomicInteger();
    private final RequestQueue queue = new RequestQueue();

    /** The date of measurements. They begin to age only then, so they are the same for a preview and for requests. */
    private final long measuredNanos = System.nanoTime() + NEVER.toNanos();

    @AfterAll
    static void close() {
        LOOPS.close();
    }

    /** All policies, and some that read the request. */
    static Stream<BalancePolicy> policies() {
        return Stream.concat(
                BalancePolicy.ALL.stream(),
                Stream.of(
                        new BalancePolicy.Hash(new HashKey(HashKey.Source.PATH, "")),
                        new BalancePolicy.Hash(new HashKey(HashKey.Source.HEADER, "x-absent")),
                        new BalancePolicy.Sticky(BalancePolicy.ROUND_ROBIN)));
    }

    private record Request(String path) implements RequestView {
        @Override
        public InetAddress client() {
            return InetAddress.getLoopbackAddress();
        }

        @Override
        public @Nullable String header(String name) {
            return null;
        }

        @Override
        public @Nullable String cookie(String name) {
            return null;
        }
    }

    private static Endpoint endpoint(int port, int weight) {
        EndpointKey key = new EndpointKey("app", new InetSocketAddress("127.0.0.1", port), "m" + port);
        return new Endpoint(
                key,
                weight,
                new EndpointState(new EndpointCounters("app", "b" + port, 1), null),
                "",
                null,
                "",
                Optional.empty());
    }

    private Upstream upstream(BalancePolicy policy, QueueSpec limits, Endpoint... endpoints) {
        List<Endpoint> all = List.of(endpoints);
        return Upstream.plain(
                new UpstreamSpec("app", policy, List.of()).with(limits),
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

    /** Part of the requests that each endpoint gets. */
    private List<Double> real(Upstream upstream, Request request) {
        int[] got = new int[upstream.endpoints().size()];
        Attempt attempt = new Attempt(loop, new EndpointTrials());
        for (int i = 0; i < REQUESTS; i++) {
            attempt.setUpstream(upstream);
            attempt.describe(request);
            Endpoint chosen = attempt.pickNext();
            if (chosen != null) {
                got[upstream.endpoints().indexOf(chosen)]++;
            }
            attempt.reset();
        }
        List<Double> shares = new ArrayList<>();
        for (int one : got) {
            shares.add((double) one / REQUESTS);
        }
        return shares;
    }

    private void assertTrue(Upstream upstream) {
        for (String path : List.of("/", "/a", "/b", "/c")) {
            Request request = new Request(path);
            UpstreamStep explained = new UpstreamPreview(upstream, request, System.nanoTime()).step();
            List<Double> real = real(upstream, request);
            for (int i = 0; i < real.size(); i++) {
                EndpointStep endpoint = explained.endpoints().get(i);
                assertThat(endpoint.share().orElse(0))
                        .as("share of %s for %s", endpoint, path)
                        // Five standard deviations of the difference of two samples.
                        .isCloseTo(real.get(i), within(0.036));
                if (real.get(i) > 0) {
                    assertThat(endpoint.candidate()).as("%s", endpoint).isTrue();
                }
            }
        }
    }

    @ParameterizedTest
    @MethodSource("policies")
    void sharesAreThoseOfRealRequests(BalancePolicy policy) {
        long now = loop.tick();
        Endpoint busy = endpoint(1, 200);
        Endpoint quick = endpoint(2, 100);
        Endpoint slow = endpoint(3, 100);
        Endpoint suspected = endpoint(4, 100);
        Endpoint fresh = endpoint(5, 100);
        Endpoint full = endpoint(6, 100);
        for (int i = 0; i < 3; i++) {
            busy.state().attemptBegun();
        }
        for (int i = 0; i < 4; i++) {
            full.state().attemptBegun();
        }
        quick.state().responseTime().observe(2 * MILLI, false, measuredNanos);
        busy.state().responseTime().observe(2 * MILLI, false, measuredNanos);
        slow.state().responseTime().observe(20 * MILLI, false, measuredNanos);
        suspected.state().health().configure(HealthInputs.member(true, false));
        fresh.state().setSlowStart(new SlowStart(now, TimeUnit.HOURS.toNanos(1)));
        QueueSpec limits = new QueueSpec(4, 10, Duration.ofSeconds(1));

        assertTrue(upstream(policy, limits, busy, quick, slow, suspected, fresh, full));
    }

    @ParameterizedTest
    @MethodSource("policies")
    void aSuspectedEndpointIsACandidateIfThereIsNoBetterOne(BalancePolicy policy) {
        Endpoint suspected = endpoint(1, 100);
        Endpoint ejected = endpoint(2, 100);
        suspected.state().health().configure(HealthInputs.member(true, false));
        ejected.state().health().ejection().ended(Outcome.REFUSED, loop.tick());
        Upstream upstream = upstream(policy, QueueSpec.DEFAULT, suspected, ejected);

        assertTrue(upstream);

        assertThat(new UpstreamPreview(upstream, new Request("/"), System.nanoTime())
                        .step()
                        .endpoints())
                .extracting(EndpointStep::candidate)
                .containsExactly(true, false);
    }

    @Test
    void theMostFreeMachineGetsTheRequestsOfThePolicyDrf() {
        Endpoint free = endpoint(1, 100);
        Endpoint loaded = endpoint(2, 100);
        Upstream upstream = upstream(new BalancePolicy.DominantResource(List.of()), QueueSpec.DEFAULT, free, loaded);
        free.state().load(new EndpointLoad(0.1, 4, 0.2, 1L << 32, measuredNanos));
        loaded.state().load(new EndpointLoad(0.9, 4, 0.2, 1L << 32, measuredNanos));

        assertTrue(upstream);

        UpstreamStep step = new UpstreamPreview(upstream, new Request("/"), System.nanoTime()).step();
        assertThat(step.choice()).contains("CPU and memory fit");
        assertThat(step.endpoints())
                .extracting(endpoint -> endpoint.rating().orElseThrow().value())
                .satisfies(ratings -> assertThat(ratings.get(0)).isLessThan(ratings.get(1)));
    }

    @ParameterizedTest
    @MethodSource("policies")
    void explainingChangesNothing(BalancePolicy policy) {
        Upstream upstream = upstream(policy, QueueSpec.DEFAULT, endpoint(1, 100), endpoint(2, 100), endpoint(3, 100));

        new UpstreamPreview(upstream, new Request("/"), System.nanoTime()).step();

        assertThat(cursor).as("position of the round robin").hasValue(0);
        assertThat(upstream.endpoints())
                .extracting(one -> one.state().inFlight())
                .containsOnly(0);
        assertThat(upstream.endpoints())
                .extracting(one -> one.state().counters().begun())
                .containsOnly(0L);
    }

    @Test
    void everyReasonAgainstAnEndpointIsNamed() {
        Endpoint endpoint = endpoint(1, 100);
        endpoint.state().health().report(new HealthState.Reported(false, true, false, Hold.NONE));
        endpoint.state()
                .health()
                .configure(new HealthState.Configured(true, true, AdminState.DISABLED, false, false, true, false));
        endpoint.state().health().ejection().eject(EjectionReason.ERRORS, System.nanoTime());
        endpoint.state().attemptBegun();
        Upstream upstream = upstream(BalancePolicy.P2C, new QueueSpec(1, 10, Duration.ofSeconds(1)), endpoint);

        UpstreamPreview preview = new UpstreamPreview(upstream, new Request("/"), System.nanoTime());

        assertThat(preview.mustWait()).isTrue();
        assertThat(preview.step().endpoints().get(0).objections())
                .extracting(Objection::fact)
                .containsExactly("suspected", "leaving", "draining", "disabled", "ejected", "unhealthy", "full");
    }
}
