package io.scrimplb.app.fleet.orchestrator.scaling;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.fleet.orchestrator.context.OrchestratorContext;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.Rosters;
import io.scrimplb.app.routing.condition.MemberConditions;
import io.scrimplb.app.routing.status.Status;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Membership;
import io.scrimplb.proxy.ProxyEngine;
import io.scrimplb.proxy.ProxyOptions;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class OrchestratorDelegateTest {
    private static final String BOUGHT = "scrimp-lb-0123456789ab";

    /** How often a load balancer of this name and id stops after these messages. */
    private static int stops(String name, String... messages) {
        Member self = Simulation.member(name);
        ClusterView view = new ClusterView(self, List.of(self), Set.of());
        Membership onlyView = (Membership) Proxy.newProxyInstance(
                Membership.class.getClassLoader(), new Class<?>[] {Membership.class}, (proxy, method, args) -> view);
        Peers peers = new Peers();
        AtomicInteger stops = new AtomicInteger();
        try (ProxyEngine proxy = ProxyEngine.create(ProxyOptions.defaults().withEventLoops(1))) {
            OrchestratorContext context = new OrchestratorContext(
                    peers,
                    Rosters.of(peers),
                    () -> onlyView,
                    () -> Optional.<Status>empty().orElseThrow(),
                    new MemberConditions(proxy.members(), (id, progress) -> {}),
                    (id, time) -> {},
                    (orchestrators, workers) -> {},
                    event -> {},
                    (machine, role, claims, ttl) -> Optional.empty());
            OrchestratorDelegate delegate =
                    new OrchestratorDelegate(context, proxy.traffic(), true, () -> true, stops::incrementAndGet);
            delegate.start(Runnable::run);
            Stream.of(messages)
                    .forEach(
                            message -> peers.received(Simulation.member("master"), OrchestratorTopics.RETIRE, message));
        }
        return stops.get();
    }

    @Test
    void aMachineOfTheOrchestratorStopsOnceWhenItIsTold() {
        assertThat(stops(BOUGHT, "[\"" + BOUGHT + "\"]", "[\"" + BOUGHT + "\"]"))
                .isEqualTo(1);
        assertThat(stops(BOUGHT, "[\"another\"]", "no JSON")).isZero();
    }

    @Test
    void aMachineOfTheOperatorNeverDoes() {
        assertThat(stops("lb1", "[\"lb1\"]")).isZero();
    }
}
