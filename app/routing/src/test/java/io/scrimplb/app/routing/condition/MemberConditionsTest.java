package io.scrimplb.app.routing.condition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.app.platform.config.TestTimeouts;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.app.routing.rollout.RolloutPlan;
import io.scrimplb.app.routing.rollout.RolloutStatus;
import io.scrimplb.membership.ApplicationUsage;
import io.scrimplb.membership.BackendCondition;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.DrainProgress;
import io.scrimplb.membership.DrainRequest;
import io.scrimplb.membership.HoldMode;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.ProxyEngine;
import io.scrimplb.proxy.ProxyOptions;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.LimitSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.TcpListenerSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.proxy.telemetry.EndpointFact;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** How a load balancer follows what a backend tells, with a real proxy and one TCP session in flight. */
class MemberConditionsTest {
    private static final Member LB = member("lb", Role.LOAD_BALANCER);
    private static final Member WEB = member("web", Role.BACKEND);
    private static final Map<String, String> KNOWN = Map.of(WEB.id(), "handle-of-web");

    private final ProxyEngine proxy = ProxyEngine.create(ProxyOptions.defaults().withEventLoops(1));
    private final List<DrainProgress> answers = new CopyOnWriteArrayList<>();
    private final MemberConditions conditions =
            new MemberConditions(proxy.members(), (id, progress) -> answers.add(progress));
    private ServerSocket application;
    private Socket client;
    private Socket accepted;

    @BeforeEach
    void connect() throws IOException {
        application = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        InetSocketAddress address = (InetSocketAddress) application.getLocalSocketAddress();
        assertThat(proxy.apply(new ProxySpec(
                        1,
                        List.of(new TcpListenerSpec(
                                "raw", new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), "db")),
                        List.of(),
                        List.of(new UpstreamSpec(
                                "db",
                                BalancePolicy.ROUND_ROBIN,
                                List.of(new EndpointSpec("handle-of-web", address, 100, false)))),
                        LimitSpec.defaults(),
                        TestTimeouts.SPEC,
                        List.of())))
                .isEmpty();
        client = new Socket(
                InetAddress.getLoopbackAddress(),
                proxy.boundListeners().get("raw").getPort());
        accepted = application.accept();
        conditions.viewChanged(new ClusterView(LB, List.of(LB, WEB), Set.of()));
    }

    @AfterEach
    void close() throws IOException {
        client.close();
        accepted.close();
        application.close();
        proxy.close();
    }

    @Test
    void answersWhatIsInFlightAndAgainWhenThatHasEnded() throws Exception {
        conditions.setHandles(KNOWN);

        conditions.conditionChanged(WEB, draining(7));
        await().until(() -> !answers.isEmpty());
        assertThat(answers.get(0).number()).isEqualTo(7);
        assertThat(answers.get(0).inFlight()).isEqualTo(Map.of("db", 1));
        client.close();
        accepted.close();

        await().until(() -> answers.get(answers.size() - 1).inFlight().isEmpty());
    }

    @Test
    void conditionOfAMemberThatIsNotInTheTableYetFollowsWhenItIs() {
        conditions.conditionChanged(WEB, draining(7));
        assertThat(answers).isEmpty();

        conditions.setHandles(KNOWN);

        await().until(() -> !answers.isEmpty());
    }

    @Test
    void onlyADeployOrAWaitingRequestCountsAsHeld() {
        conditions.setHandles(KNOWN);
        for (HoldMode mode : HoldMode.values()) {
            var request = new DrainRequest(1, false, Set.of(), Map.of("db", mode));
            conditions.conditionChanged(WEB, new BackendCondition(Optional.of(request), Set.of(), Optional.empty()));
            assertThat(conditions.held())
                    .as("%s", mode)
                    .isEqualTo(mode == HoldMode.PAUSE || mode == HoldMode.SWITCH ? Set.of("db") : Set.of());
        }
    }

    @Test
    void aMemberThatLeftGetsNoAnswer() {
        conditions.conditionChanged(WEB, draining(7));
        conditions.viewChanged(new ClusterView(LB, List.of(LB), Set.of()));

        conditions.setHandles(KNOWN);
        conditions.viewChanged(new ClusterView(LB, List.of(LB, WEB), Set.of()));
        conditions.conditionChanged(WEB, draining(8));

        await().until(() -> !answers.isEmpty());
        assertThat(answers).extracting(DrainProgress::number).containsOnly(8L);
    }

    @Test
    void aRetiredBackendDrainsWhateverItTellsLater() {
        conditions.setHandles(KNOWN);

        conditions.retire(WEB);
        conditions.conditionChanged(WEB, new BackendCondition(Optional.empty(), Set.of(), Optional.empty()));

        await().until(() -> proxy.traffic().conditions().stream()
                .flatMap(upstream -> upstream.endpoints().stream())
                .anyMatch(endpoint -> endpoint.facts().containsKey(EndpointFact.LEAVING)));
    }

    @Test
    @Tag(Part.TIMING)
    void aHoldEndsAfterItsBackendHasLeft() {
        conditions.setHandles(KNOWN);
        conditions.conditionChanged(WEB, holding(Map.of("db", HoldMode.PAUSE)));
        assertThat(facts()).containsOnlyKeys(EndpointFact.HELD);

        conditions.viewChanged(new ClusterView(LB, List.of(LB), Set.of()));

        await().atMost(Duration.ofSeconds(25)).until(() -> facts().isEmpty());
    }

    @Test
    void aBackendLearnsTheVersionsOfALimitedNumberOfApplications() {
        RolloutStatus rollout = new RolloutStatus(
                RolloutPlan.NONE, Optional.empty(), Map.of("1", ApplicationUsage.VersionState.ROLLED_BACK));
        conditions.useRollouts(
                () -> List.of(new ApplicationStatus("db", "db", "tcp", List.of(), List.of(), null, 0, rollout)));
        conditions.setHandles(KNOWN);
        Map<String, HoldMode> holds = new HashMap<>(Map.of("db", HoldMode.CANARY));
        conditions.conditionChanged(WEB, holding(holds));
        await().until(() -> answers.stream()
                .anyMatch(answer -> answer.usage().get("db").versions().containsKey("1")));

        IntStream.range(0, ApplicationUsage.MAX_DEPLOYS).forEach(i -> holds.put("a" + i, HoldMode.CANARY));
        conditions.conditionChanged(WEB, holding(holds));

        await().until(() ->
                answers.get(answers.size() - 1).usage().get("db").versions().isEmpty());
    }

    private Map<EndpointFact, Instant> facts() {
        return proxy.traffic().conditions().iterator().next().endpoints().get(0).facts();
    }

    private static BackendCondition holding(Map<String, HoldMode> holds) {
        return new BackendCondition(
                Optional.of(new DrainRequest(1, false, Set.of(), holds)), Set.of(), Optional.empty());
    }

    private static BackendCondition draining(long number) {
        return new BackendCondition(
                Optional.of(new DrainRequest(number, false, Set.of("db"), Map.of())), Set.of(), Optional.empty());
    }

    private static Member member(String name, Role role) {
        return new Member(name, name, role, new InetSocketAddress("10.0.0.1", 9999));
    }
}
