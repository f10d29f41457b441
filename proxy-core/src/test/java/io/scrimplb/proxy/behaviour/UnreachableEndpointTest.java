package io.scrimplb.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.MachineDelay;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.SilentAddress;
import io.scrimplb.proxy.telemetry.ApplicationCounters;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.RefusingAddress;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Endpoints that accept no connections, while others do. */
final class UnreachableEndpointTest {
    /** What the first request may wait for an address that does not respond. */
    private static final Duration FIRST = Duration.ofMillis(900);

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private InetSocketAddress refusing() {
        return proxy.with(RefusingAddress.open()).address();
    }

    /** Requests and sessions that another endpoint got in the end. */
    private long retries() {
        return proxy.server().traffic().applications().stream()
                .mapToLong(ApplicationCounters::retries)
                .sum();
    }

    /**
     * Starts the proxy and sends one request, to an endpoint that is not used again. The first request of a JVM loads classes. With
     * TLS on a busy machine, that takes longer than the waits that are measured here.
     */
    private void startWarm(EndpointKind kind) throws IOException {
        proxy.start(kind.spec(kind.start(proxy)));
        assertThat(kind.answers(proxy)).isTrue();
    }

    private Duration timeToAnswer(EndpointKind kind) throws IOException {
        long start = System.nanoTime();
        assertThat(kind.answers(proxy)).isTrue();
        return Duration.ofNanos(System.nanoTime() - start);
    }

    @ParameterizedTest
    @EnumSource
    void noRequestFailsWhileOneEndpointAccepts(EndpointKind kind) throws Exception {
        proxy.start(kind.spec(refusing(), refusing(), refusing(), refusing(), refusing(), kind.start(proxy)));

        for (int i = 0; i < 6; i++) {
            assertThat(kind.answers(proxy)).isTrue();
        }
    }

    @ParameterizedTest
    @EnumSource
    @Tag(Part.TIMING)
    void anAddressThatDoesNotRespondCostsTheFirstRequestAMomentAndLaterOnesNothing(EndpointKind kind) throws Exception {
        proxy.inRealTime();
        InetSocketAddress silent = proxy.with(SilentAddress.open()).address();
        startWarm(kind);
        proxy.swap(kind.spec(silent, kind.start(proxy)));
        MachineDelay delay = proxy.with(MachineDelay.start());

        Duration first = timeToAnswer(kind);
        Duration second = timeToAnswer(kind);
        assertThat(first.compareTo(second) > 0 ? first : second).isLessThan(delay.added(FIRST));
        long retries = retries();
        assertThat(retries).as("requests that tried the silent address").isPositive();
        for (int i = 0; i < 6; i++) {
            assertThat(kind.answers(proxy)).isTrue();
        }
        // None begins at the silent address. But one may count on a busy machine: if the handshake with
        // the good endpoint is slow, the proxy rightly tries the other one too.
        assertThat(retries() - retries).isLessThanOrEqualTo(1);
    }

    @Test
    @Tag(Part.TIMING)
    void oneOfThreeAddressesThatDoesNotRespondNeverCostsASecond() throws IOException {
        proxy.inRealTime();
        InetSocketAddress silent = proxy.with(SilentAddress.open()).address();
        startWarm(EndpointKind.HTTP);
        proxy.swap(SpecBuilder.webTo(EndpointKind.HTTP.start(proxy), silent, EndpointKind.HTTP.start(proxy)));
        MachineDelay delay = proxy.with(MachineDelay.start());

        List<Duration> times = PacedRequests.run(proxy);

        Duration limit = delay.added(Duration.ofSeconds(1));
        assertThat(times).allSatisfy(time -> assertThat(time).isLessThan(limit));
        // Only those of the first moment had to look for another endpoint.
        assertThat(retries()).isLessThanOrEqualTo(10);
    }

    @Test
    void anEndpointThatAcceptsAgainIsFoundInTheBackground() throws Exception {
        HttpEndpoint restarting = proxy.with(HttpEndpoint.named("restarted"));
        HttpEndpoint steady = proxy.with(HttpEndpoint.named("steady"));
        restarting.stopAccepting();
        proxy.start(SpecBuilder.webTo(restarting.address(), steady.address()));
        RawClient client = proxy.client();
        assertThat(client.get("a.test", "/").text()).isEqualTo("steady");
        assertThat(client.get("a.test", "/").text()).isEqualTo("steady");
        assertThat(proxy.server().failing()).hasSize(1);

        restarting.acceptAgain();

        proxy.advanceUntil(() -> proxy.server().failing().isEmpty());
        assertThat(restarting.requests()).isZero();
        assertThat(client.get("a.test", "/").text() + client.get("a.test", "/").text())
                .contains("restarted");
    }

    @Test
    void whenAllAreAsideAllAreTried() throws Exception {
        HttpEndpoint restarting = proxy.with(HttpEndpoint.named("restarted"));
        restarting.stopAccepting();
        proxy.start(SpecBuilder.webTo(restarting.address(), refusing()));
        RawClient client = proxy.client();
        assertThat(client.get("a.test", "/").status()).isEqualTo(502);

        restarting.acceptAgain();

        assertThat(client.get("a.test", "/").text()).isEqualTo("restarted");
    }
}
