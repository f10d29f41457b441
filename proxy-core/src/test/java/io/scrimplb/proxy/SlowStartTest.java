package io.scrimplb.proxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.balance.EndpointTokens;
import io.scrimplb.proxy.cache.ObjectStore;
import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.endpoint.SlowStart;
import io.scrimplb.proxy.spec.AdminState;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.EndpointPolicy;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.proxy.tls.TlsContextFactory;
import io.scrimplb.proxy.tls.TlsLibrary;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Which endpoints count as new. */
final class SlowStartTest {
    private static final Duration LENGTH = Duration.ofMillis(50);

    private final CompiledUpstreams empty = CompiledUpstreams.none(
            1,
            new TlsContextFactory(List.of(TlsLibrary.JDK)),
            EndpointTokens.OPEN,
            address -> Optional.empty(),
            ObjectStore.none(),
            System::nanoTime);

    private static List<UpstreamSpec> application(int... ports) {
        return application(LENGTH, ports);
    }

    private static List<UpstreamSpec> application(Duration length, int... ports) {
        List<EndpointSpec> endpoints = new ArrayList<>();
        for (int port : ports) {
            endpoints.add(new EndpointSpec("m" + port, new InetSocketAddress("127.0.0.1", port), 100, false));
        }
        return List.of(new UpstreamSpec("app", BalancePolicy.P2C, endpoints)
                .with(new EndpointPolicy(Optional.empty(), 50, length)));
    }

    private static List<Integer> startingSlowly(CompiledUpstreams compiled) {
        return compiled.get("app").endpoints().stream()
                .filter(endpoint -> endpoint.state().slowStart() != null)
                .map(Endpoint::address)
                .map(InetSocketAddress::getPort)
                .toList();
    }

    private static void letItGrowOld() {
        long start = System.nanoTime();
        await().until(() -> System.nanoTime() - start > LENGTH.toNanos());
    }

    @Test
    void anEndpointThatJoinsTwoOthersStartsSlowlyAlsoAfterTheNextSwap() {
        CompiledUpstreams before = empty.next(application(1, 2));
        letItGrowOld();

        CompiledUpstreams joined = before.next(application(1, 2, 3));

        assertThat(startingSlowly(joined)).containsExactly(3);
        assertThat(startingSlowly(joined.next(application(2, 3)))).containsExactly(3);
    }

    @Test
    void theSlowStartLastsAsLongAsTheApplicationSays() {
        CompiledUpstreams before = empty.next(application(1, 2));
        letItGrowOld();

        SlowStart start = before.next(application(1, 2, 3))
                .get("app")
                .endpoints()
                .get(2)
                .state()
                .slowStart();

        assertThat(start).isEqualTo(new SlowStart(start.beganNanos(), LENGTH.toNanos()));
    }

    @Test
    void anEndpointThatJoinsOnlyOneOtherGetsItsFullShareAtOnce() {
        CompiledUpstreams before = empty.next(application(1));
        letItGrowOld();

        assertThat(startingSlowly(before.next(application(1, 2)))).isEmpty();
    }

    @Test
    void anEndpointThatWasDisabledStartsSlowly() {
        CompiledUpstreams before = empty.next(with(AdminState.DISABLED));
        letItGrowOld();

        CompiledUpstreams enabled = before.next(with(AdminState.ENABLED));

        assertThat(startingSlowly(enabled)).containsExactly(3);
    }

    /** Three endpoints, the last one in this state. */
    private static List<UpstreamSpec> with(AdminState state) {
        UpstreamSpec all = application(1, 2, 3).get(0);
        List<EndpointSpec> endpoints = new ArrayList<>(all.endpoints());
        EndpointSpec last = endpoints.remove(2);
        endpoints.add(new EndpointSpec(last.member(), last.address(), last.weight(), false, false, state, ""));
        return List.of(new UpstreamSpec(all.name(), all.policy(), endpoints).with(all.endpointPolicy()));
    }

    @Test
    void afterAStartOfTheProxyNothingIsNew() {
        Duration hour = Duration.ofHours(1);
        CompiledUpstreams justStarted = empty.next(application(hour, 1, 2));

        assertThat(startingSlowly(justStarted.next(application(hour, 1, 2, 3, 4))))
                .isEmpty();
    }

    @Test
    void theShareGrowsInStepsToAll() {
        SlowStart start = new SlowStart(1_000, 100);

        assertThat(start.share(1_000)).isEqualTo(0.1);
        assertThat(start.share(1_009)).isEqualTo(0.1);
        assertThat(start.share(1_050)).isEqualTo(0.6);
        assertThat(start.share(1_100)).isEqualTo(1);
        assertThat(start.share(5_000)).isEqualTo(1);
    }

    @Test
    void theDefaultIsThirtySeconds() {
        assertThat(EndpointPolicy.DEFAULT.slowStart()).hasSeconds(30);
    }
}
