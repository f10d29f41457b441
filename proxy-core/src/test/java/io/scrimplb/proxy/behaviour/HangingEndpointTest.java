package io.scrimplb.proxy.behaviour;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.FailingEndpoint;
import io.scrimplb.proxy.health.EjectionReason;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.MachineDelay;
import io.scrimplb.proxy.partners.ResettingEndpoint;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.EndpointPolicy;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.SiteSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** An application that accepts connections, but answers late, or not at all. */
final class HangingEndpointTest {
    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private final CountDownLatch release = new CountDownLatch(1);

    /** Requests of clients, without those of the proxy. */
    private final AtomicInteger got = new AtomicInteger();

    private volatile boolean hangs;

    /** @param waits whether a request for this target waits until the end of the test */
    private HttpEndpoint hanging(Predicate<String> waits) {
        return proxy.with(HttpEndpoint.start(exchange -> {
            if (exchange.target().equals(PacedRequests.TARGET)) {
                got.incrementAndGet();
            }
            if (waits.test(exchange.target())) {
                try {
                    release.await(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
                } catch (InterruptedException e) {
                    throw new IOException(e);
                }
            }
            exchange.send(200, "awake");
        }));
    }

    private HttpEndpoint good() {
        return proxy.with(HttpEndpoint.named("good"));
    }

    private void send(int requests) {
        for (int i = 0; i < requests; i++) {
            PacedRequests.send(proxy);
        }
    }

    @Test
    @Tag(Part.TIMING)
    void oneOfThreeThatHangsGetsFewRequestsWhichAreRepeatedOnDemandAndComesBackByItself() {
        proxy.inRealTime();
        List<EndpointSpec> endpoints = Stream.of(hanging(target -> hangs), good(), good())
                .map(one -> SpecBuilder.endpoint(one.address(), 100, false))
                .toList();
        EndpointPolicy retrying = new EndpointPolicy(
                Optional.empty(), 50, Duration.ZERO, Optional.of(Duration.ofSeconds(1)), SiteSpec.UNKNOWN);
        proxy.start(SpecBuilder.web()
                .upstream(new UpstreamSpec("app", BalancePolicy.ROUND_ROBIN, endpoints).with(retrying))
                .route("*", "/", "app")
                .firstByte(Duration.ofSeconds(3)));
        send(6);
        hangs = true;
        got.set(0);
        MachineDelay delay = proxy.with(MachineDelay.start());

        List<Duration> times = PacedRequests.run(proxy);

        Duration limit = delay.added(Duration.ofSeconds(4));
        assertThat(times).allSatisfy(time -> assertThat(time).isLessThan(limit));
        assertThat(got).hasValueBetween(1, 3);
        await().atMost(Duration.ofSeconds(10))
                .until(() -> !proxy.server().failing().isEmpty());
        assertThat(proxy.server().failing()).extracting(FailingEndpoint::reason).containsExactly(EjectionReason.SILENT);

        hangs = false;
        release.countDown();
        await().atMost(Duration.ofSeconds(10))
                .until(() -> proxy.server().failing().isEmpty());
        got.set(0);
        send(6);
        assertThat(got).hasValue(2);
    }

    @Test
    void anEndpointWithASlowRequestIsNotPutAside() {
        HttpEndpoint slow = hanging(PacedRequests.TARGET::equals);
        proxy.start(SpecBuilder.webTo(slow.address(), good().address()));
        CompletableFuture<Duration> waiting = CompletableFuture.supplyAsync(() -> PacedRequests.send(proxy));

        await().until(() -> slow.requests() == 1);
        proxy.passTime(Duration.ofSeconds(1));
        // The request of the proxy is the second one.
        await().until(() -> slow.requests() >= 2);
        await().during(Duration.ofSeconds(1))
                .until(() -> proxy.server().failing().isEmpty());
        release.countDown();

        assertThat(waiting.join()).isPositive();
        assertThat(got).hasValue(1);
    }

    @Test
    void anEndpointThatClosesAllConnectionsIsPutAside() {
        proxy.start(SpecBuilder.webTo(proxy.with(ResettingEndpoint.start()).address(), good().address()));
        send(2);

        await().untilAsserted(() -> assertThat(proxy.server().failing())
                .extracting(FailingEndpoint::reason)
                .containsExactly(EjectionReason.CLOSING));
    }
}
