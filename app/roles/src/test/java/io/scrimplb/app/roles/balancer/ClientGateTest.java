package io.scrimplb.app.roles.balancer;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.platform.process.ManualWorker;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** The gate in simulated time. A pause moves the clock, but runs no task. */
class ClientGateTest {
    private final ManualWorker worker = new ManualWorker();
    private long pausedNanos;
    private boolean accepts = true;
    private long expiry = Long.MAX_VALUE / 2;
    private boolean caughtUp = true;
    private boolean knowsOthers;
    private int steps;
    private CompletableFuture<Boolean> applied = CompletableFuture.completedFuture(true);
    private final ClientGate gate = new ClientGate(() -> accepts = true, nanos -> expiry = nanos, worker, this::now);

    private long now() {
        return worker.nanoTime() + pausedNanos;
    }

    private boolean servesAfter(long millis) {
        worker.advance(Duration.ofMillis(millis));
        return accepts && now() - expiry < 0;
    }

    private void start(boolean withOthers) {
        knowsOthers = withOthers;
        accepts = false;
        gate.shut();
        gate.markRoutesKnown();
        gate.follow(() -> knowsOthers, this::arrived, () -> applied);
    }

    private boolean arrived() {
        steps++;
        return caughtUp;
    }

    private void runAndPause(boolean withOthers) {
        start(withOthers);
        assertThat(servesAfter(60_000)).isTrue();
        pausedNanos += Duration.ofSeconds(5).toNanos();
        caughtUp = false;
    }

    @Test
    void afterAPauseClientsWaitUntilTheStateOfTheOthersIsInForce() {
        runAndPause(true);
        applied = new CompletableFuture<>();

        assertThat(now() - expiry).as("before any task has run").isNotNegative();
        assertThat(servesAfter(3_000)).isFalse();
        caughtUp = true;
        assertThat(servesAfter(1_000)).isFalse();
        assertThat(gate.notReady()).isNotEmpty();
        applied.complete(true);
        assertThat(servesAfter(20)).isTrue();
        assertThat(gate.notReady()).isEmpty();
    }

    @Test
    void aStateThatCouldNotBeAppliedIsNotInForceUntilAnotherAttemptSucceeds() {
        applied = CompletableFuture.failedFuture(new IllegalStateException());
        start(true);

        assertThat(servesAfter(1_000)).isFalse();
        assertThat(gate.notReady()).isNotEmpty();
        applied = CompletableFuture.completedFuture(true);
        assertThat(servesAfter(20)).isTrue();
    }

    @Test
    void clientsWaitForAsLongAsTheRoutesCannotBeUpdated() {
        start(true);
        assertThat(servesAfter(1_000)).isTrue();

        gate.setSuspended(true);
        assertThat(servesAfter(60_000)).isFalse();
        assertThat(gate.notReady()).isNotEmpty();

        gate.setSuspended(false);
        assertThat(servesAfter(0)).isTrue();
        assertThat(gate.notReady()).isEmpty();
    }

    @Test
    void afterAPauseClientsWaitTenSecondsAtMost() {
        runAndPause(true);

        assertThat(servesAfter(9_000)).isFalse();
        assertThat(servesAfter(2_100)).isTrue();
    }

    @Test
    void furtherPausesDoNotBeginTheWaitAnew() {
        runAndPause(true);
        assertThat(servesAfter(7_000)).isFalse();

        pausedNanos += Duration.ofSeconds(5).toNanos();

        assertThat(servesAfter(3_000)).isFalse();
        assertThat(servesAfter(1_100)).isTrue();
    }

    @Test
    void itRestsUntilItKnowsAnotherLoadBalancer() {
        start(false);
        assertThat(servesAfter(60_000)).isTrue();
        int before = steps;
        gate.viewChanged();
        assertThat(servesAfter(60_000)).isTrue();
        assertThat(steps).isEqualTo(before);

        knowsOthers = true;
        gate.viewChanged();
        assertThat(servesAfter(60_000)).isTrue();
        pausedNanos += Duration.ofSeconds(5).toNanos();

        assertThat(servesAfter(0)).isFalse();
    }

    @Test
    void afterAStartClientsWaitTenSecondsAtMost() {
        caughtUp = false;
        start(true);

        assertThat(servesAfter(9_900)).isFalse();
        assertThat(servesAfter(200)).isTrue();
        assertThat(gate.notReady()).isNotEmpty();
    }

    @Test
    void aLoadBalancerThatKnowsNoOtherLetsNobodyWaitAfterAPause() {
        runAndPause(false);

        assertThat(servesAfter(0)).isTrue();
        assertThat(servesAfter(2_000)).isTrue();
    }

    @Test
    void aFurtherConditionDelaysTheStartButNotTheReturnFromAPause() {
        var prepared = new AtomicBoolean();
        gate.alsoAwait(prepared::get);
        start(true);
        assertThat(servesAfter(5_000)).isFalse();
        assertThat(gate.opened()).isNotDone();
        prepared.set(true);
        assertThat(servesAfter(20)).isTrue();
        assertThat(gate.opened()).isDone();

        prepared.set(false);
        pausedNanos += Duration.ofSeconds(5).toNanos();
        assertThat(servesAfter(1_100)).isTrue();
    }

    @Test
    void aFurtherConditionDelaysTheStartByTenSecondsAtMost() {
        gate.alsoAwait(() -> false);
        start(true);

        assertThat(servesAfter(10_020)).isTrue();
    }
}
