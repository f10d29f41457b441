package io.scrimplb.app.routing.rollout;

import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.routing.rollout.RolloutMessage.Reach;
import io.scrimplb.app.routing.rollout.RolloutPlan.Entry;
import io.scrimplb.app.routing.rollout.RolloutState.Choice;
import io.scrimplb.app.routing.rollout.RolloutState.Mark;
import io.scrimplb.app.routing.rollout.Rollouts.Outage;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** One load balancer's view of the rollout of one application. Not thread-safe. */
final class Rollout {
    /**
     * How long the current version may be down before another one takes its place. Without the delay, restarting all
     * backends would promote whichever version started first.
     */
    static final Duration GRACE = Duration.ofSeconds(15);

    /**
     * If a canary or the whole application has no endpoints for ten minutes, we forget how far its rollout had
     * progressed.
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
    private Duration unconfirmedFor = Duration.ZERO;

    /** How long the active versions have been down. */
    private Duration downFor = Duration.ZERO;

    /** How long the canary has had no endpoints. After a long absence ({@code FORGET}), its rollout starts over. */
    private Duration canaryMissing = Duration.ZERO;

    /**
     * Whether we have seen an endpoint running the current version. Until then, our choice of version may be out of
     * date, so we prefer the choice of other load balancers.
     */
    private boolean confirmed;

    /**
     * Whether this load balancer has just joined and is still asking its peers which versions they use. No new version
     * is activated in the meantime.
     */
    private boolean awaitingPeers;

    /**
     * How long this load balancer has been sending requests to the current version. This includes any time before the
     * choice of version was final.
     */
    private Duration servedFor = Duration.ZERO;

    /** See {@link RolloutMessage#knownFor}. */
    private Duration knownFor = Duration.ZERO;

    /** Whether there are changes to send to the other load balancers. */
    private boolean hasUnsentChanges;

    Rollout(String application, RolloutState state, SourceHistory sources, boolean awaitingPeers) {
        this.application = application;
        this.snapshot = RolloutSnapshot.initial(state, sources);
        this.awaitingPeers = awaitingPeers;
    }

    /** Records that the application no longer has any endpoints. */
    void withdraw() {
        apply(snapshot.replan(state(), List.of(), List.of(), reports.summary(), awaitingPeers)
                .withSources(snapshot.sources().update(List.of()).history()));
    }

    void setAwaitingPeers(boolean waits) {
        awaitingPeers = waits;
        apply(replan(state()));
    }

    private RolloutSnapshot replan(RolloutState next) {
        return snapshot.replan(next, snapshot.offered(), snapshot.down(), reports.summary(), awaitingPeers);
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
            unconfirmedFor = Duration.ZERO;
        }
        hasUnsentChanges |= changed;
        return changed;
    }

    private void change(RolloutState next) {
        if (!next.equals(state())) {
            hasUnsentChanges = true;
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
        hasUnsentChanges |= before != reports.here() || reports.hasDisagreement();
        if (!awaitingPeers) {
            followOutage(elapsed, traffic, now);
        }
        if (needsConfirmation()) {
            unconfirmedFor = unconfirmedFor.plus(elapsed);
            // Traffic is going to a version that we chose only provisionally, for example in a failover. Make the
            // choice permanent after 15 seconds, or after ten minutes for a version that is on hold.
            boolean held = snapshot.offered().size() == 1 && state().isMarked(plan().current(), Mark.Kind.HELD);
            if (unconfirmedFor.compareTo(held ? FORGET : GRACE) >= 0 || (!held && wasRemoved())) {
                change(state().takenOverBy(plan().current(), now));
            }
        }
        forgetMissingCanary(elapsed);
        CanaryTrial running = snapshot.trial();
        if (running != null) {
            VersionSample current = traffic.take(application, plan().current());
            VersionSample canary = traffic.take(application, running.canary());
            boolean fit = traffic.isFit(application, running.canary());
            hasUnsentChanges |= !fit || current.requests() + canary.requests() > 0;
            judge(running.withSamples(current, canary, fit, elapsed), now);
        }
    }

    /** Returns whether the version that served here is no longer defined, and another release line serves instead. */
    private boolean wasRemoved() {
        return confirmed
                && !state().isGuess()
                && !plan().current().isSameReleaseLine(state().current())
                && plan().serving().contains(plan().current());
    }

    /** Lets an incompatible version take over: at once after a drain, and after the grace period after a crash. */
    private void followOutage(Duration elapsed, Rollouts.Traffic traffic, Instant now) {
        Outage outage = outage(traffic);
        downFor = outage == Outage.FAILED ? downFor.plus(elapsed) : Duration.ZERO;
        boolean crashed = downFor.compareTo(GRACE) >= 0;
        if ((outage == Outage.DRAINED || crashed) && !traffic.isHeld(application)) {
            // Only an operator brings back a version that was replaced: by a promotion, or by changing a source to it.
            plan().successors().stream()
                    .filter(entry -> entry.role() == RolloutPlan.Role.WAITING)
                    .filter(entry -> outage == Outage.DRAINED || peersAllowTakeoverBy(entry.version()))
                    .filter(entry -> traffic.outage(application, entry.version()) == Outage.NONE)
                    .findFirst()
                    .ifPresent(entry -> change(RolloutAction.takenOver(state(), plan(), entry.version(), now)));
        }
    }

    /** Peers that already serve the successor, for example because they never knew the failed source, do not object. */
    private boolean peersAllowTakeoverBy(ApplicationVersion successor) {
        PeerReports.Summary peers = reports.summary();
        return !peers.mayAnswerElsewhere()
                || peers.serving().stream().allMatch(together -> together.contains(successor));
    }

    private Outage outage(Rollouts.Traffic traffic) {
        if (plan().serving().isEmpty()) {
            return runs(snapshot.offered().isEmpty() ? state().current() : plan().current())
                    ? Outage.NONE
                    : Outage.FAILED;
        }
        // Measuring is not free, so leave out the applications that have nothing to switch to.
        return plan().successors().isEmpty()
                ? Outage.NONE
                : plan().serving().stream()
                        .map(version -> traffic.outage(application, version))
                        .min(Comparator.naturalOrder())
                        .orElseThrow();
    }

    private boolean needsConfirmation() {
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
            // The canary has passed its last step, so promote it. Give the promotion the oldest possible timestamp, so
            // that a simultaneous manual rollback counts as newer and wins.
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
            if (merged.hasReplacementsBeyond(state())) {
                // We cannot tell whether a source that we do not see has changed before or after such a replacement.
                snapshot = snapshot.withSources(snapshot.sources().withoutGone());
            }
            apply(replan(merged.with(choose(other.choice(), message.knownFor(), merged))));
        }
        // Load balancers that use the same version should agree on its age. Take the peer's figure if it is higher, or
        // if ours still refers to the previous version.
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
            // The more recently chosen version normally wins. If that version has been put on hold or rolled back, fall
            // back to the other one.
            boolean overruled = loser.since() != RolloutState.GUESSED
                    && isStopped(winner, merged)
                    && !isStopped(loser, merged)
                    && runs(loser.version());
            return overruled ? new Choice(loser.version(), winner.at() + 1, loser.since()) : winner;
        }
        boolean peerIsBehind = !other.version().equals(own.version())
                && servedFor.minus(TICK_ERROR).compareTo(otherKnownFor) >= 0;
        if (better && peerIsBehind && other.since() != RolloutState.GUESSED && canServe(own, merged)) {
            // Our version was already serving before the peer chose a different one, so ours should win. The earliest
            // timestamp wins such a conflict, so set ours just before the peer's.
            hasUnsentChanges = true;
            return new Choice(own.version(), own.at(), other.since() - 1);
        }
        if (better) {
            // Adopt the peer's choice, but do not trade a working version for a dead one. The peer may not have noticed
            // the outage yet.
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
                knownFor,
                List.of());
    }

    /** Returns what the next run of this load balancer needs to know. */
    RolloutMessage toSave() {
        return new RolloutMessage(application, state(), snapshot.sources().all());
    }

    /** Returns whether there are changes to send to the peers, and clears that flag. */
    boolean takeUpdates() {
        boolean had = hasUnsentChanges;
        hasUnsentChanges = false;
        return had;
    }

    /**
     * Returns whether this rollout must be saved to disk. A single current version with no history can simply be
     * rediscovered after a restart.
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
