package io.scrimplb.proxy.balance;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.health.EjectionReason;
import io.scrimplb.proxy.health.EndpointHealth;
import io.scrimplb.proxy.health.HealthInputs;
import io.scrimplb.proxy.health.HealthState;
import io.scrimplb.proxy.health.Hold;
import io.scrimplb.proxy.health.Outcome;
import io.scrimplb.proxy.spec.AdminState;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.HashKey;
import io.scrimplb.proxy.spec.SplitSpec;
import io.scrimplb.proxy.spec.SplitSpec.Group;
import java.net.InetAddress;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SplitBalancerTest {
    private static final int CLIENTS = 100_000;
    private static final long SECOND = 1_000_000_000L;
    private static final Optional<HashKey> PIN = Optional.of(new HashKey(HashKey.Source.HEADER, "X-Version"));

    private final List<Endpoint> plain = TestEndpoints.equal(2);
    private final Endpoint old =
            new Endpoint(plain.get(0).key(), 100, plain.get(0).state(), "old", null, "", Optional.empty());
    private final Endpoint next =
            new Endpoint(plain.get(1).key(), 100, plain.get(1).state(), "new", null, "", Optional.empty());
    private final Pick pick = new Pick(1);
    private BalancePolicy policy = BalancePolicy.P2C;

    @Test
    void aCanaryGetsItsShareAndKeepsItsClientsWhenTheShareGrows() throws Exception {
        Balancer five = balancer(5, false);
        Balancer quarter = balancer(25, false);
        int first = 0;
        int later = 0;
        for (int client = 0; client < CLIENTS; client++) {
            Request request = new Request(
                    InetAddress.getByAddress(
                            new byte[] {10, (byte) (client >> 16), (byte) (client >> 8), (byte) client}),
                    null,
                    null);
            boolean early = choose(five, request) == next;
            boolean late = choose(quarter, request) == next;
            first += early ? 1 : 0;
            later += late ? 1 : 0;
            assertThat(late || !early).isTrue();
        }
        assertThat(first).isBetween(4_700, 5_300);
        assertThat(later).isBetween(24_500, 25_500);
    }

    @Test
    void aClientKeepsItsSideWhenItsIpv6AddressChanges() throws Exception {
        Balancer half = balancer(50, false);
        Set<Endpoint> chosen = new HashSet<>();
        for (int i = 1; i < 100; i++) {
            chosen.add(choose(half, new Request(InetAddress.getByName("2001:db8::" + i), null, null)));
        }
        assertThat(chosen).hasSize(1);
    }

    @Test
    void clientsOfACanaryWaitWhileItIsFullAndLeaveItWhenItFails() {
        Balancer all = balancer(100, false);
        next.state().attemptBegun();
        choose(all, Request.ANY);
        pick.limit(1);
        assertThat(all.pick(pick)).isNull();

        health(next).ejection().eject(EjectionReason.ERRORS, 0);
        assertThat(all.pick(pick)).isSameAs(old);
    }

    @Test
    void aSpareVersionTakesWhatThePreferredOneCannot() {
        Balancer spare = balancer(0, false);
        assertThat(choose(spare, Request.ANY)).isSameAs(old);

        old.state().attemptBegun();
        pick.limit(1);
        assertThat(spare.pick(pick)).isSameAs(next);
    }

    @Test
    void aWaitingVersionGetsNothingWhileTheOldOneIsOnlyFullDoubtedOrBad() {
        Balancer gate = balancer(0, true);
        health(old).configure(HealthInputs.member(true, false));
        health(old).ejection().eject(EjectionReason.ERRORS, 0);
        assertThat(choose(gate, Request.ANY)).isSameAs(old);

        old.state().attemptBegun();
        pick.limit(1);
        assertThat(gate.pick(pick)).isNull();
        pick.reset();
        pick.exclude(old);
        assertThat(gate.pick(pick)).as("a retry").isNull();
        assertThat(gate.keepsWaiting(next, 0)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"refuses", "hangs", "drains", "is unhealthy"})
    void aWaitingVersionServesAtOnceWhenTheOldOneHasStopped(String how) {
        Balancer gate = balancer(0, true);
        switch (how) {
            case "refuses" -> health(old).ejection().ended(Outcome.REFUSED, 0);
            case "hangs" -> health(old).ejection().eject(EjectionReason.SILENT, -60 * SECOND);
            case "drains" -> health(old).configure(HealthInputs.administered(AdminState.DRAINING));
            default -> health(old).report(new HealthState.Reported(false, false, false, Hold.NONE));
        }

        assertThat(choose(gate, Request.ANY)).isSameAs(next);
        assertThat(gate.keepsWaiting(next, 0)).isFalse();
    }

    @Test
    void anIncompatibleVersionNeverStandsIn() {
        Balancer gate = balancer(0, true, true);
        assertThat(gate.awaitsTakeover(0)).isFalse();

        health(old).ejection().ended(Outcome.REFUSED, 0);
        health(old).report(new HealthState.Reported(false, false, false, Hold.NONE));

        pick.setTime(60 * SECOND);
        assertThat(gate.pick(pick)).isNotSameAs(next);
        assertThat(gate.awaitsTakeover(60 * SECOND)).isTrue();
    }

    @Test
    void oneLostPacketLetsNoWaitingVersionIn() {
        Balancer gate = balancer(0, true);
        health(old).ejection().ended(Outcome.CONNECT_TIMEOUT, 0);
        pick.exclude(old);

        pick.setTime(SECOND);
        assertThat(gate.pick(pick)).isNull();
        pick.setTime(2 * SECOND);
        assertThat(gate.pick(pick)).isSameAs(next);
    }

    @Test
    void aHealthCheckThatAllFailNeitherLetsAVersionInNorTakesTheApplicationDown() {
        Balancer gate = balancer(0, true);
        health(old).report(new HealthState.Reported(false, false, false, Hold.NONE));
        health(next).report(new HealthState.Reported(false, false, false, Hold.NONE));
        assertThat(choose(gate, Request.ANY)).isSameAs(old);

        health(old).ejection().ended(Outcome.REFUSED, 0);
        assertThat(choose(gate, Request.ANY)).isSameAs(next);
    }

    @Test
    void aPinReachesAWaitingVersionAndNoOther() {
        Balancer gate = balancer(0, true);
        assertThat(choose(gate, new Request(Request.ANY.client(), "unknown", null)))
                .isSameAs(old);
        assertThat(choose(gate, new Request(Request.ANY.client(), "new", null))).isSameAs(next);

        pick.exclude(next);
        assertThat(gate.pick(pick)).isNull();
    }

    @Test
    void aSessionStaysAtItsVersionUnlessThatHasToWait() {
        policy = new BalancePolicy.Sticky(BalancePolicy.P2C);
        Balancer all = balancer(100, false);
        String cookie = all.setCookie(choose(all, Request.ANY), pick);
        Request session =
                new Request(Request.ANY.client(), null, cookie.substring(cookie.indexOf('=') + 1, cookie.indexOf(';')));

        health(next).ejection().eject(EjectionReason.SILENT, 0);
        assertThat(choose(balancer(0, false), session)).isSameAs(next);
        Balancer gate = balancer(0, true);
        assertThat(choose(gate, session)).isSameAs(old);
        assertThat(gate.setCookie(old, pick)).isNotNull().isNotEqualTo(cookie);
    }

    private static EndpointHealth health(Endpoint endpoint) {
        return endpoint.state().health();
    }

    private Balancer balancer(int percent, boolean waits) {
        return balancer(percent, waits, false);
    }

    private Balancer balancer(int percent, boolean waits, boolean incompatible) {
        health(next).configure(new HealthState.Configured(false, false, AdminState.ENABLED, false, waits, true, false));
        SplitSpec split = new SplitSpec(
                List.of(new Group(Set.of("old"), 100, false), new Group(Set.of("new"), percent, waits, incompatible)),
                HashKey.CLIENT,
                PIN,
                incompatible);
        return Balancer.compile(policy, split, List.of(old, next), new AtomicInteger(), EndpointTokens.OPEN);
    }

    private Endpoint choose(Balancer balancer, Request request) {
        pick.reset();
        balancer.read(request, pick);
        return balancer.pick(pick);
    }

    private record Request(InetAddress client, String header, String cookie) implements RequestView {
        static final Request ANY = new Request(InetAddress.getLoopbackAddress(), null, null);

        @Override
        public String header(String name) {
            return header;
        }

        @Override
        public String cookie(String name) {
            return cookie;
        }

        @Override
        public String path() {
            return "/";
        }
    }
}
