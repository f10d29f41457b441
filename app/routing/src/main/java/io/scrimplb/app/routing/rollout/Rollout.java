package io.scrimplb.app.routing.rollout;

import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.routing.rollout.RolloutMessage.Reach;
import io.scrimplb.app.routing.rollout.RolloutPlan.Entry;
import io.scrimplb.app.routing.rollout.RolloutState.Choice;
import io.scrimplb.app.routing.rollout.RolloutState.Mark;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** One load balancer's view of the rollout of one application. Not thread-safe. */
final class Rollout {
    /**
     * The delay before a failover to another version becomes permanent. It gives the current version time to come back.
     * Without the delay, restarting all backends would promote whichever version started first.
     */
    static final Duration GRACE = Duration.ofSeconds(15);

    /**
     * How long a canary or a whole application may have no endpoints before its rollout state is discarded. A canary
     * that returns later starts again from its first step. An application's state is kept beyond this time only if it
     * includes a decision such as a rollback.
     */
    static final Duration FORGET = Duration.ofMinutes(10);

    /**
     * The margin of error when comparing a duration measured here with one measured by a peer. Each load balancer
     * advances its durations only on its own timer ticks.
     */
    private static final Duration TICK_ERROR = Duration.ofSeconds(2);

    private final String application;
    private RolloutSnapshot snapshot;

    private final PeerReports reports = new PeerReports();

    /**
     * How long traffic has been going to a version that was chosen provisionally, either as a guess or in a failover.
     * The choice becomes permanent once it has lasted long enough.
     */
    private Duration unsure = Duration.ZERO;

    /**
     * How long the canary version has had no endpoints. When this reaches {@code FORGET}, the canary loses credit for
     * the rollout steps it has passed. Stays zero if it has passed none.
     */
    private Duration canaryMissing = Duration.ZERO;

    /**
     * Whether the version that our state names as current has been seen running. Until it has, that state may be an
     * outdated copy from disk, so we defer to the other load balancers.
     */
    private boolean confirmed;

    /**
     * Whether this load balancer has just joined and is still asking its peers which versions they use. No new version
     * is activated in the meantime.
     */
    private boolean asking;

    /**
     * How long this load balancer has been sending requests to the current version, including any time in which the
     * choice of that version was still provisional.
     */
    private Duration servedFor = Duration.ZERO;

    /** See {@link RolloutMessage#knownFor}. */
    private Duration knownFor = Duration.ZERO;

    /** Whether there are changes to send to the other load balancers. */
    private boolean news;

    Rollout(String application, RolloutState state, boolean asking) {
        this.application = application;
        this.snapshot = RolloutSnapshot.initial(state);
        this.asking = asking;
    }

    /** Records that the application no longer has any endpoints. */
    void withdraw() {
        apply(snapshot.replan(state(), List.of(), reports.summary(), asking));
    }

    void asking(boolean waits) {
        asking = waits;
        apply(replan(state()));
    }

    private RolloutSnapshot replan(RolloutState next) {
        return snapshot.replan(next, snapshot.offered(), reports.summary(), asking);
    }

    /** Puts a snapshot into effect, and returns whether the set of versions that get requests has changed. */
    boolean apply(RolloutSnapshot next) {
        if (next == snapshot) {
            return false;
        }
        boolean changed = !next.plan().serving().equals(plan().serving());
        if (!next.state().current().equals(state().current())) {
            servedFor = Duration.ZERO;
        }
        snapshot = next;
        confirmed |= snapshot.isOffered(state().current());
        if (plan().current().equals(state().current()) && !state().isGuess()) {
            unsure = Duration.ZERO;
        }
        news |= changed;
        return changed;
    }

    private void change(RolloutState next) {
        if (!next.equals(state())) {
            news = true;
            apply(replan(next));
        }
    }

    /** Advances the timers and evaluates the canary, if there is one. */
    void tick(Duration elapsed, Rollouts.Traffic traffic, Instant now) {
        knownFor = knownFor.plus(elapsed);
        if (plan().serving().contains(state().current())) {
            servedFor = servedFor.plus(elapsed);
        }
        Reach before = reports.here();
        changeReports(() -> reports.tick(elapsed, application, plan(), traffic));
        news |= before != reports.here() || reports.isInDoubt();
        if (isUnsure()) {
            unsure = unsure.plus(elapsed);
            // Requests are going to a provisional version, for example after a failover. After a grace period, make
            // that choice permanent, so that all load balancers agree. Wait much longer if the version was put on hold
            // and gets requests only because no other version is running.
            boolean held = snapshot.offered().size() == 1 && state().isMarked(plan().current(), Mark.Kind.HELD);
            if (unsure.compareTo(held ? FORGET : GRACE) >= 0) {
                change(state().takenOverBy(plan().current(), now));
            }
        }
        forgetMissingCanary(elapsed);
        CanaryTrial running = snapshot.trial();
        if (running != null) {
            VersionSample current = traffic.take(application, plan().current());
            VersionSample canary = traffic.take(application, running.canary());
            boolean fit = traffic.isFit(application, running.canary());
            news |= !fit || current.requests() + canary.requests() > 0;
            judge(running.withSamples(current, canary, fit, elapsed), now);
        }
    }

    private boolean isUnsure() {
        return !snapshot.offered().isEmpty()
                && (state().isGuess() || !plan().current().equals(state().current()));
    }

    private void forgetMissingCanary(Duration elapsed) {
        ApplicationVersion canary = state().step().canary();
        canaryMissing = state().step().passed() == 0 || runs(canary) ? Duration.ZERO : canaryMissing.plus(elapsed);
        if (canaryMissing.compareTo(FORGET) >= 0) {
            change(state().withoutStep(canary));
        }
    }

    private void judge(CanaryTrial running, Instant now) {
        CanaryJudge.Verdict verdict = running.judge();
        snapshot = snapshot.withTrial(running, Optional.of(verdict.why()));
        if (verdict.result() == CanaryJudge.Result.UNDECIDED) {
            return;
        }
        ApplicationVersion canary = running.canary();
        RolloutState from = state().takenOverBy(plan().current(), now);
        int passed = state().stepOf(canary) + 1;
        if (verdict.result() == CanaryJudge.Result.BAD) {
            change(RolloutAction.rolledBack(from, canary, verdict.why(), RolloutAction.timestamp(from, now)));
        } else if (passed < running.rules().steps().size()) {
            change(from.withStep(canary, passed, 0));
        } else {
            // The canary has passed its last step, so promote it. When decisions conflict, the later one wins. Give
            // this automatic promotion the earliest possible timestamp, so that it loses to a concurrent operator
            // decision on another load balancer.
            change(RolloutAction.promoted(
                    from, plan(), canary, canary + " passed all steps", from.nextTimestamp(), now));
        }
    }

    /** Merges a message from another load balancer. */
    void received(String from, RolloutMessage message) {
        RolloutState other = message.state();
        ApplicationVersion before = state().current();
        if (other.equals(state())) {
            changeReports(() -> reports.received(from, message));
        } else {
            reports.received(from, message);
            RolloutState merged = state().merge(other);
            apply(replan(merged.with(choose(other.choice(), message.knownFor(), merged))));
        }
        // knownFor is the length of the history on which the choice of the current version is based. If we have just
        // adopted the peer's choice, take the peer's value too. If we already agreed, keep the larger value.
        boolean adopted = !state().current().equals(before);
        if (state().current().equals(other.current())
                && (adopted || message.knownFor().compareTo(knownFor) > 0)) {
            knownFor = message.knownFor();
        }
        CanaryTrial running = snapshot.trial();
        if (running != null && other.equals(state()) && message.evidence().isPresent()) {
            snapshot = snapshot.withTrial(
                    running.withReport(from, message.evidence().get()), snapshot.progress());
        }
    }

    /**
     * Returns whether a test request to the application is due. Test requests verify an outage reported by another load
     * balancer.
     */
    boolean isProbeDue() {
        return reports.isProbeDue();
    }

    /** Discards the report of a load balancer that has left the cluster. */
    void left(String id) {
        changeReports(() -> reports.left(id));
    }

    private void changeReports(Runnable change) {
        PeerReports.Summary before = reports.summary();
        change.run();
        if (!reports.summary().equals(before)) {
            apply(replan(state()));
        }
    }

    /**
     * Decides which version is current when this load balancer and a peer disagree.
     *
     * @param other the peer's choice
     */
    private Choice choose(Choice other, Duration otherKnownFor, RolloutState merged) {
        Choice own = state().choice();
        boolean better = Choice.BETTER.compare(other, own) > 0;
        Choice winner = better ? other : own;
        Choice loser = better ? own : other;
        if (winner.at() != loser.at()) {
            // The more recent promotion or rollback normally wins. If its version has since been put on hold or rolled
            // back, fall back to the other choice. The fallback must be running, must not be on hold or rolled back
            // itself, and must not have been picked merely by default.
            boolean overruled = loser.since() != RolloutState.GUESSED
                    && isStopped(winner, merged)
                    && !isStopped(loser, merged)
                    && runs(loser.version());
            return overruled ? new Choice(loser.version(), winner.at() + 1, loser.since()) : winner;
        }
        boolean uninformed = !other.version().equals(own.version())
                && servedFor.minus(TICK_ERROR).compareTo(otherKnownFor) >= 0;
        if (better && uninformed && other.since() != RolloutState.GUESSED && canServe(own, merged)) {
            // The version that became current first should win. The timestamps favour the peer, but they are
            // misleading: our version was already serving when the peer started without saved state. Backdate our
            // choice to just before the peer's, so that it wins on every load balancer.
            news = true;
            return new Choice(own.version(), own.at(), other.since() - 1);
        }
        if (better) {
            // The peer's choice takes precedence, so normally adopt it. Keep ours if it can serve and the peer's
            // cannot, since the peer may not have noticed the outage yet. The comparison is repeated with the peer's
            // next report.
            return canServe(other, merged) || !canServe(own, merged) || state().isGuess() ? other : own;
        }
        return !confirmed && canServe(other, merged) && other.since() != RolloutState.GUESSED ? other : own;
    }

    private static boolean isStopped(Choice choice, RolloutState by) {
        return by.isMarked(choice.version(), Mark.Kind.HELD) || by.isMarked(choice.version(), Mark.Kind.ROLLED_BACK);
    }

    private boolean canServe(Choice choice, RolloutState by) {
        return runs(choice.version()) && !by.isMarked(choice.version(), Mark.Kind.ROLLED_BACK);
    }

    /** Returns whether a version is running: it has endpoints here, or another load balancer sends requests to it. */
    private boolean runs(ApplicationVersion version) {
        return snapshot.isOffered(version) || reports.summary().serves(version);
    }

    /**
     * Applies an operator's decision.
     *
     * @param dryRun whether to compute the result without applying it
     * @return the resulting plan
     */
    RolloutPlan decide(RolloutAction action, Entry entry, String who, boolean dryRun, Instant now)
            throws RolloutAction.Refused {
        RolloutState next = action.apply(state().takenOverBy(plan().current(), now), plan(), entry, who, now);
        if (dryRun) {
            return replan(next).plan();
        }
        change(next);
        return plan();
    }

    RolloutPlan plan() {
        return snapshot.plan();
    }

    RolloutState state() {
        return snapshot.state();
    }

    RolloutSnapshot snapshot() {
        return snapshot;
    }

    RolloutMessage message() {
        return new RolloutMessage(
                application,
                state(),
                plan().serving(),
                reports.here(),
                Optional.ofNullable(snapshot.trial()).map(CanaryTrial::own),
                knownFor);
    }

    /** Returns whether there are changes to send to the peers, and clears that flag. */
    boolean takeUpdates() {
        boolean had = news;
        news = false;
        return had;
    }

    /**
     * Returns whether this rollout must be saved to disk. That is unnecessary if the application has just one version,
     * which is already current, and no decisions are recorded. Such a state can be rebuilt after a restart.
     */
    boolean isWorthKeeping() {
        return snapshot.offered().size() != 1
                || state().hasDecisions()
                || !plan().current().equals(state().current());
    }

    /** Returns whether there is any state to send to the other load balancers. */
    boolean isWorthSharing() {
        return !snapshot.offered().isEmpty() || state().hasDecisions();
    }
}
