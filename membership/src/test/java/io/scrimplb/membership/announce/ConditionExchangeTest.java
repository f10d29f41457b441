package io.scrimplb.membership.announce;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.membership.BackendCondition;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.CredentialRef;
import io.scrimplb.membership.DrainProgress;
import io.scrimplb.membership.DrainRequest;
import io.scrimplb.membership.HoldMode;
import io.scrimplb.membership.HostLoad;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberDocument;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.MembershipEvents;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.announce.AnnouncementExchange.Sender;
import io.scrimplb.membership.trust.Grant;
import io.scrimplb.membership.wire.DecodedMessage;
import io.scrimplb.membership.wire.WireCodec;
import io.scrimplb.membership.wire.WireMessage;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** When a backend tells how it is doing, and what load balancers make of it. */
class ConditionExchangeTest {
    private static final Member LB = member(1, "lb", Role.LOAD_BALANCER);
    private static final Member OTHER = member(2, "other", Role.LOAD_BALANCER);
    private static final Member WEB = member(3, "web", Role.BACKEND);
    private static final Member WEB2 = member(4, "web2", Role.BACKEND);
    private static final Grant TOKEN =
            new Grant(Optional.of(Role.BACKEND), Claims.UNLIMITED, Optional.of(Instant.EPOCH));
    private static final BackendCondition DRAINING = draining("blog");

    private final WireCodec codec = new WireCodec();
    private final List<WireMessage.Condition> sent = new ArrayList<>();
    private final List<String> receivers = new ArrayList<>();
    private final List<String> told = new ArrayList<>();

    @Test
    void drainIsToldAtOnceToAllLoadBalancersAndRepeatedEverySecond() {
        AnnouncementExchange backend = in(WEB, LB, OTHER, WEB, WEB2);

        backend.reportCondition(DRAINING, 0);
        run(backend, 0, 3_500);

        assertThat(receivers).hasSize(8).containsOnly("lb", "other");
        assertThat(sent).extracting(WireMessage.Condition::condition).containsOnly(DRAINING);
    }

    @Test
    void loadIsToldOnceASecondWhileItChangesAndRarelyWhileItDoesNot() {
        AnnouncementExchange backend = in(WEB, LB, WEB);

        for (int now = 0; now < 10_000; now += 100) {
            backend.reportCondition(busy(now % 1_000 / 1_000.0), now);
            run(backend, now, now + 100);
        }
        assertThat(sent).hasSizeBetween(9, 11);

        sent.clear();
        for (int now = 20_000; now < 60_000; now += 100) {
            backend.reportCondition(busy(0.5 + now % 300 / 10_000.0), now);
            run(backend, now, now + 100);
        }
        assertThat(sent)
                .as("often enough that a load balancer does not forget it")
                .hasSize(2);
    }

    @Test
    void conditionThatFlapsIsToldAtALimitedRateAndTheNewestArrives() {
        AnnouncementExchange backend = in(WEB, LB, WEB);

        for (int now = 0; now < 10_000; now++) {
            backend.reportCondition(draining("app" + now), now);
            run(backend, now, now + 1);
        }
        run(backend, 10_000, 10_250);

        assertThat(sent).hasSizeBetween(38, 42);
        assertThat(sent.get(sent.size() - 1).condition()).isEqualTo(draining("app9999"));
    }

    @Test
    void newLoadBalancerHearsTheConditionAtOnce() {
        AnnouncementExchange backend = in(WEB, LB, WEB);
        backend.viewChanged(view(WEB, LB, OTHER, WEB), false, 0);
        assertThat(sent).as("nothing was set yet").isEmpty();

        backend.reportCondition(DRAINING, 0);
        run(backend, 0, 1);
        receivers.clear();
        backend.viewChanged(view(WEB, LB, WEB), false, 1);
        backend.viewChanged(view(WEB, LB, OTHER, WEB), false, 2);

        assertThat(receivers).containsExactly("other");
    }

    @Test
    void conditionIsAcceptedByLoadBalancersOnlyAndNeverAnOlderOne() {
        AnnouncementExchange balancer = in(LB, LB, OTHER, WEB);
        balancer.received(from(WEB, TOKEN), announcement("blog"), 0);

        balancer.received(from(WEB, TOKEN), condition(2, DRAINING), 0);
        balancer.received(from(WEB, TOKEN), condition(2, draining("late")), 0);
        balancer.received(from(WEB, TOKEN), condition(1, draining("later")), 0);

        in(WEB2, LB, WEB, WEB2).received(from(WEB, TOKEN), condition(4, draining("wrong")), 0);

        assertThat(told).containsExactly("web [blog]");
    }

    @Test
    void aLoadBalancerTellsItsConditionToItselfAndTheOthers() {
        AnnouncementExchange balancer = in(LB, LB, OTHER);

        balancer.reportCondition(DRAINING, 0);
        balancer.runDue(0);
        balancer.reportProgress(LB.id(), new DrainProgress(1, Map.of("blog", 1), Set.of(), List.of(), Map.of()));

        assertThat(told).containsExactly("lb [blog]", "lb {blog=1}");
        assertThat(sent).hasSize(1);
    }

    @Test
    void aTokenMayHoldApplicationsAndNameTheirEndpoints() {
        AnnouncementExchange balancer = in(LB, LB, WEB);
        DrainRequest request = new DrainRequest(1, false, Set.of(), Map.of("blog", HoldMode.PAUSE));
        balancer.received(from(WEB, TOKEN), announcement("blog"), 0);

        balancer.received(
                from(WEB, TOKEN),
                condition(1, new BackendCondition(Optional.of(request), Set.of("blog/8080"), Optional.empty())),
                0);

        assertThat(told).containsExactly("web []blog/8080blog");
    }

    @Test
    void aRepetitionDoesNotDelayTheNextChange() {
        AnnouncementExchange backend = in(WEB, LB, WEB);
        backend.reportCondition(DRAINING, 0);
        run(backend, 0, 1_001);

        backend.reportCondition(draining("shop"), 1_001);

        assertThat(backend.nextDue()).hasValue(1_001);
    }

    @Test
    void answerIsAcceptedFromLoadBalancersOnly() {
        byte[] answer = codec.encode(
                new WireMessage.Progress(new DrainProgress(1, Map.of("blog", 1), Set.of(), List.of(), Map.of())));
        AnnouncementExchange backend = in(WEB, LB, WEB, WEB2);

        backend.received(from(LB, Grant.FULL), answer, 0);
        backend.received(from(WEB2, Grant.FULL), answer, 0);
        in(LB, LB, OTHER, WEB).received(from(OTHER, Grant.FULL), answer, 0);

        assertThat(told).containsExactly("lb {blog=1}", "other {blog=1}");
    }

    @Test
    void answerGoesToItsBackendOnly() {
        AnnouncementExchange balancer = in(LB, LB, OTHER, WEB);

        balancer.reportProgress("nobody", new DrainProgress(1, Map.of(), Set.of(), List.of(), Map.of()));
        assertThat(receivers).isEmpty();

        balancer.reportProgress(WEB.id(), new DrainProgress(1, Map.of(), Set.of(), List.of(), Map.of()));
        assertThat(receivers).containsExactly("web");
    }

    /** Lets time pass as the dispatcher does, which runs what is due when it is due. */
    private static void run(AnnouncementExchange exchange, long from, long to) {
        long now = from;
        while (now < to) {
            exchange.runDue(now);
            now = Math.max(now + 1, exchange.nextDue().orElse(to));
        }
    }

    private AnnouncementExchange in(Member self, Member... members) {
        MembershipEvents events = new MembershipEvents() {
            @Override
            public void viewChanged(ClusterView view) {}

            @Override
            public void documentChanged(Member member, MemberDocument announcement, MemberFacts facts) {}

            @Override
            public void conditionChanged(Member backend, BackendCondition condition) {
                told.add(backend.name() + " " + condition.drain().orElseThrow().applications()
                        + String.join(",", condition.notReady())
                        + String.join(
                                ",", condition.drain().orElseThrow().holds().keySet()));
            }

            @Override
            public void progressed(Member loadBalancer, DrainProgress progress) {
                told.add(loadBalancer.name() + " " + progress.inFlight());
            }
        };
        AnnouncementExchange exchange =
                new AnnouncementExchange(self, events, (to, message) -> record(to, message), new Random(7));
        exchange.viewChanged(view(self, members), false, 0);
        sent.clear();
        receivers.clear();
        return exchange;
    }

    private void record(Member to, byte[] message) {
        WireMessage decoded = ((DecodedMessage.Understood) codec.decode(message, 0, message.length)).message();
        if (decoded instanceof WireMessage.Condition condition) {
            sent.add(condition);
            receivers.add(to.name());
        } else if (decoded instanceof WireMessage.Progress) {
            receivers.add(to.name());
        }
    }

    private byte[] announcement(String... applications) {

        return codec.encode(new WireMessage.Announce(new MemberDocument(1, String.join(",", applications))));
    }

    private byte[] condition(long sequence, BackendCondition condition) {
        return codec.encode(new WireMessage.Condition(sequence, condition));
    }

    private static BackendCondition draining(String application) {
        return new BackendCondition(
                Optional.of(new DrainRequest(1, false, Set.of(application), Map.of())), Set.of(), Optional.empty());
    }

    private static BackendCondition busy(double cpu) {
        return new BackendCondition(
                Optional.empty(), Set.of(), Optional.of(new HostLoad(cpu, 2, 500, 1_000, Optional.empty())));
    }

    private static ClusterView view(Member self, Member... members) {
        return new ClusterView(self, List.of(members), Set.of());
    }

    private static Sender from(Member member, Grant grant) {
        return new Sender(member.id(), grant, Optional.empty(), CredentialRef.NONE);
    }

    private static Member member(int number, String name, Role role) {
        return new Member(
                "00000000-0000-0000-0000-00000000000" + number, name, role, new InetSocketAddress("10.0.0.1", 9999));
    }
}
