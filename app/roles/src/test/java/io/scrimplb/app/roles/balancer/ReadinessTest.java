package io.scrimplb.app.roles.balancer;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.membership.ClusterProblem;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Role;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ReadinessTest {
    private static final long ISOLATION_NANOS = TimeUnit.MINUTES.toNanos(5);
    private static final long SETTLE_NANOS = TimeUnit.SECONDS.toNanos(3);
    private static final long SETTLE_WHILE_REPLACING_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long SETTLE_WITHOUT_ROUTES_NANOS = TimeUnit.SECONDS.toNanos(60);

    private long nanos = -1_000;
    private boolean inNoCluster;
    private Optional<ClusterProblem> isolation = Optional.empty();
    private boolean answered;
    private boolean serves = true;
    private List<String> certificates = List.of();
    private List<String> listeners = List.of();
    private final Readiness readiness = new Readiness(
            () -> inNoCluster,
            () -> isolation,
            () -> answered,
            () -> serves,
            () -> certificates,
            () -> listeners,
            () -> nanos);

    private void sees(int members) {
        List<Member> all = IntStream.range(0, members)
                .mapToObj(i ->
                        new Member("id" + i, "lb" + i, Role.LOAD_BALANCER, new InetSocketAddress("10.0.0.1", i + 1)))
                .toList();
        readiness.viewChanged(new ClusterView(all.get(0), all, Set.of()));
    }

    private void assertWaitsFor(String what) {
        assertThat(readiness.notReady()).singleElement().asString().contains(what);
    }

    @Test
    void itIsReadyOnceItHasStartedAndAllBackendsHaveAnswered() {
        answered = true;
        assertWaitsFor("starting");
        readiness.start();
        assertThat(readiness.notReady()).isEmpty();
    }

    @Test
    void theWaitForBackendsIsLimited() {
        readiness.start();
        nanos += SETTLE_NANOS;
        assertWaitsFor("waiting for the backends to announce");
        nanos++;
        assertThat(readiness.notReady()).isEmpty();
    }

    @Test
    void itWaitsLongerWhileItHasNothingToServe() {
        serves = false;
        readiness.start();
        nanos += SETTLE_WITHOUT_ROUTES_NANOS;
        assertWaitsFor("waiting for the backends to announce");
        nanos++;
        assertThat(readiness.notReady()).isEmpty();
    }

    @Test
    void aProcessThatReplacesAnotherWaitsLess() {
        serves = false;
        readiness.markReplacing();
        readiness.start();
        nanos += SETTLE_WHILE_REPLACING_NANOS;
        assertWaitsFor("waiting for the backends to announce");
        nanos++;
        assertThat(readiness.notReady()).isEmpty();
    }

    @Test
    void afterALateFirstAnswerTheOtherBackendsStillGetTheirTime() {
        serves = false;
        readiness.start();
        nanos += TimeUnit.SECONDS.toNanos(20);
        assertWaitsFor("waiting for the backends to announce");
        serves = true;
        nanos += SETTLE_NANOS;
        assertWaitsFor("waiting for the backends to announce");
        nanos++;
        assertThat(readiness.notReady()).isEmpty();
    }

    @Test
    void theWaitForBackendsBeginsWhenItFindsItsCluster() {
        inNoCluster = true;
        readiness.start();
        nanos += 2 * SETTLE_WITHOUT_ROUTES_NANOS;
        inNoCluster = false;
        sees(2);
        nanos += SETTLE_NANOS;
        assertWaitsFor("waiting for the backends to announce");
        nanos++;
        assertThat(readiness.notReady()).isEmpty();
    }

    @Test
    void aLookBeforeItIsToldOfTheJoinDoesNotEndTheWait() {
        inNoCluster = true;
        readiness.start();
        nanos += 2 * SETTLE_WITHOUT_ROUTES_NANOS;
        assertWaitsFor("not in a cluster");
        inNoCluster = false;
        assertWaitsFor("waiting for the backends to announce");
    }

    @Test
    void oneThatMayHaveMissedItsClusterWaitsForItAndThenForTheBackends() {
        isolation = Optional.of(ClusterProblem.Kind.SEED_UNREACHABLE.of("a seed does not answer"));
        answered = true;
        serves = false;
        readiness.start();
        nanos += 2 * SETTLE_WITHOUT_ROUTES_NANOS;
        assertWaitsFor("a seed does not answer");

        sees(2);
        isolation = Optional.empty();
        answered = false;
        assertWaitsFor("waiting for the backends to announce");
        answered = true;
        assertThat(readiness.notReady()).isEmpty();
    }

    @Test
    void theWaitForAMissedClusterIsLimited() {
        assertIsolationEndsAfter(ISOLATION_NANOS);
    }

    @Test
    void aMissedClusterIsToldFromTheEndOfTheStartUntilTheDrain() {
        isolation = Optional.of(ClusterProblem.Kind.SEED_UNREACHABLE.of("a seed does not answer"));
        answered = true;
        assertThat(readiness.whyIsolated()).isEmpty();

        readiness.start();
        nanos += 2 * ISOLATION_NANOS;
        assertThat(readiness.notReady()).isEmpty();
        assertThat(readiness.whyIsolated()).isEqualTo(isolation);

        readiness.leave();
        assertThat(readiness.whyIsolated()).isEmpty();
    }

    @Test
    void aProcessThatReplacesAnotherWaitsLessForAMissedCluster() {
        readiness.markReplacing();
        assertIsolationEndsAfter(SETTLE_WHILE_REPLACING_NANOS);
    }

    @Test
    void aLateMergeDoesNotLengthenTheWaitOfAProcessThatReplacesAnother() {
        serves = false;
        readiness.markReplacing();
        sees(1);
        readiness.start();
        nanos += SETTLE_WHILE_REPLACING_NANOS;
        sees(2);
        nanos++;
        assertThat(readiness.notReady()).isEmpty();
    }

    @Test
    void afterALateMergeAProcessThatReplacesAnotherStillWaitsForAllBackends() {
        readiness.markReplacing();
        sees(1);
        readiness.start();
        nanos += 2 * SETTLE_NANOS;
        sees(3);
        assertWaitsFor("waiting for the backends to announce");
    }

    private void assertIsolationEndsAfter(long limitNanos) {
        isolation = Optional.of(ClusterProblem.Kind.SEED_UNREACHABLE.of("a seed does not answer"));
        answered = true;
        readiness.start();
        nanos += limitNanos;
        assertWaitsFor("a seed does not answer");
        nanos++;
        assertThat(readiness.notReady()).isEmpty();
    }

    @Test
    void theWaitForBackendsBeginsWithTheFirstOtherMemberEvenIfNobodyAskedBefore() {
        sees(1);
        readiness.start();
        nanos += 2 * ISOLATION_NANOS;
        sees(2);
        nanos += SETTLE_NANOS;
        sees(1);
        sees(2);
        assertWaitsFor("waiting for the backends to announce");
        nanos++;
        assertThat(readiness.notReady()).isEmpty();
    }

    @Test
    void aSeedThatFallsSilentLaterDoesNotMakeItUnready() {
        answered = true;
        readiness.start();
        assertThat(readiness.notReady()).isEmpty();
        isolation = Optional.of(ClusterProblem.Kind.SEED_UNREACHABLE.of("a seed does not answer"));
        assertThat(readiness.notReady()).isEmpty();
    }

    @Test
    void aBackendThatJoinsLaterDoesNotMakeItUnready() {
        answered = true;
        readiness.start();
        assertThat(readiness.notReady()).isEmpty();
        answered = false;
        assertThat(readiness.notReady()).isEmpty();
    }

    @Test
    void aCertificateThatIsRenewedLaterDoesNotMakeItUnready() {
        answered = true;
        readiness.start();
        certificates = List.of("the certificates are not in use yet");
        assertWaitsFor("not in use");
        certificates = List.of();
        assertThat(readiness.notReady()).isEmpty();
        certificates = List.of("the certificates are not in use yet");
        assertThat(readiness.notReady()).isEmpty();
    }

    @Test
    void theFirstReasonIsReported() {
        answered = true;
        readiness.start();
        listeners = List.of("listener 443 is not bound");
        certificates = List.of("certificate of a.test");
        assertWaitsFor("a.test");
        certificates = List.of();
        assertWaitsFor("not bound");
        inNoCluster = true;
        assertWaitsFor("not in a cluster");
        readiness.leave();
        assertWaitsFor("draining");
    }
}
