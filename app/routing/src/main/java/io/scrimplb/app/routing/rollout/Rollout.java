package io.scrimplb.app.routing.rollout;

import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.model.application.RolloutSettings;
import io.scrimplb.app.routing.rollout.RolloutMessage.Reach;
import io.scrimplb.app.routing.rollout.RolloutPlan.Entry;
import io.scrimplb.app.routing.rollout.RolloutState.Choice;
import io.scrimplb.app.routing.rollout.RolloutState.Mark;
import io.scrimplb.membership.ApplicationUsage.VersionState;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One load balancer's view of the rollout of one application. Not thread-safe. */
final class Rollout {
    /**
     * How long to wait for the current version to come back before a failover to another version becomes permanent.
     * Without this delay, restarting all backends would promote whichever version came up first.
     */
    static final Duration GRACE = Duration.ofSeconds(15);

    /**
     * How long rollout progress is kept after the endpoints have gone. A canary that returns later starts again from
     * its first step. An application that is gone this long is forgotten, unless it has a recorded decision such as a
     * rollback.
     */
    static final Duration FORGET = Duration.ofMinutes(10);

    private final String application;
    private RolloutState state;
    private List<OfferedVersion> offered = List.of();
    private RolloutPlan plan = RolloutPlan.NONE;
    private @Nullable CanaryTrial trial;
    private Optional<String> progress = Optional.empty();

    private final PeerReports reports = new PeerReports();

    /**
     * How long the main version has been provisional, because it was guessed or is filling in for a version that
     * stopped. After a delay, it is recorded in {@code state} as the current version.
     */
    private Duration unsure = Duration.ZERO;

    /**
     * How long the canary has had no endpoints. Counted only once it has passed a rollout step, and so has progress to
     * lose.
     */
    private Duration canaryMissing = Duration.ZERO;

    /**
     * Whether this load balancer has ever seen an endpoint of the current version. If not, {@code state} may come from
     * an outdated file, so a peer's view of the current version is preferred.
     */
    private boolean confirmed;

    /**
     * True while this newly joined load balancer waits to hear which versions its peers use. It does not start using
     * any new version during that time.
     */
    private boolean asking;

    /** Whether there are changes to send to the other load balancers. */
    private boolean news;

    Rollout(String application, RolloutState state, boolean asking) {
        this.application = application;
        this.state = state;
        this.asking = asking;
    }

    /**
     * Sets the versions of the application that are running, and recomputes the plan.
     *
     * @param versions the distinct versions in ascending order
     * @param settled whether all backends in the cluster have announced their applications
     * @return whether the set of versions that get requests has changed
     */
    boolean offer(List<OfferedVersion> versions, boolean settled, Instant now) {
        RolloutState next = state;
        if (state.isGuess() && !versions.isEmpty()) {
            // Guess that the lowest version is the current one. Most changes are upgrades, so it was probably running
            // first.
            SortedSet<ApplicationVersion> all = new TreeSet<>();
            versions.forEach(one -> all.add(one.version()));
            reports.summary().serving().forEach(all::addAll);
            boolean sure = settled && !asking && all.size() == 1;
            next = state.with(
                    new Choice(all.first(), state.choice().at(), sure ? now.toEpochMilli() : RolloutState.GUESSED));
        }
        if (versions.equals(offered) && next.equals(state)) {
            return false;
        }
        offered = versions;
        return use(next);
    }

    void asking(boolean waits) {
        asking = waits;
        use(state);
    }

    private RolloutPlan plan(RolloutState of) {
        if (offered.isEmpty()) {
            return RolloutPlan.NONE;
        }
        RolloutPlan next = RolloutPlanner.plan(of, offered, reports.summary(), plan);
        return asking && !plan.serving().containsAll(next.serving()) ? RolloutPlanner.undecided(of, offered) : next;
    }

    /**
     * Adopts {@code next} as the state and recomputes the plan.
     *
     * @return whether the set of versions that get requests has changed
     */
    private boolean use(RolloutState next) {
        RolloutPlan before = plan;
        boolean sameStep = next.equals(state);
        state = next;
        plan = plan(state);
        confirmed |= isOffered(state.current());
        if (plan.current().equals(state.current()) && !state.isGuess()) {
            unsure = Duration.ZERO;
        }
        followCanary(sameStep && before.current().equals(plan.current()));
        boolean changed = !plan.serving().equals(before.serving());
        news |= changed;
        return changed;
    }

    private void followCanary(boolean sameStep) {
        ApplicationVersion canary =
                plan.canary().filter(entry -> !entry.held()).map(Entry::version).orElse(null);
        RolloutSettings.Automatic rules = offered.stream()
                .filter(one -> one.version().equals(canary))
                .flatMap(one -> one.settings().automatic().stream())
                .findFirst()
                .orElse(null);
        if (canary == null || rules == null) {
            trial = null;
            progress = Optional.empty();
        } else if (trial == null
                || !sameStep
                || !trial.canary().equals(canary)
                || !trial.rules().equals(rules)) {
            trial = new CanaryTrial(plan.current(), canary, rules);
            progress = Optional.of(trial.judge().why());
        }
    }

    private void change(RolloutState next) {
        if (!next.equals(state)) {
            news = true;
            use(next);
        }
    }

    private boolean isOffered(ApplicationVersion version) {
        return offered.stream().anyMatch(one -> one.version().equals(version));
    }

    /** Advances the timers and evaluates the canary, if there is one. */
    void tick(Duration elapsed, Rollouts.Traffic traffic, Instant now) {
        Reach before = reports.here();
        changeReports(() -> reports.tick(elapsed, application, plan, traffic));
        news |= before != reports.here() || reports.isInDoubt();
        if (isUnsure()) {
            unsure = unsure.plus(elapsed);
            // Make the version in use the official current version after a short delay, so that all load balancers soon
            // agree. Wait much longer if an operator has put it on hold, because it then gets requests only for lack of
            // an alternative.
            boolean held = offered.size() == 1 && state.isMarked(plan.current(), Mark.Kind.HELD);
            if (unsure.compareTo(held ? FORGET : GRACE) >= 0) {
                change(state.takenOverBy(plan.current(), now));
            }
        }
        forgetMissingCanary(elapsed);
        CanaryTrial running = trial;
        if (running != null) {
            VersionSample current = traffic.take(application, plan.current());
            VersionSample canary = traffic.take(application, running.canary());
            boolean fit = traffic.isFit(application, running.canary());
            running.add(current, canary, fit, elapsed);
            news |= !fit || current.requests() + canary.requests() > 0;
            judge(running, now);
        }
    }

    private boolean isUnsure() {
        return !offered.isEmpty() && (state.isGuess() || !plan.current().equals(state.current()));
    }

    private void forgetMissingCanary(Duration elapsed) {
        ApplicationVersion canary = state.step().canary();
        canaryMissing = state.step().passed() == 0 || runs(canary) ? Duration.ZERO : canaryMissing.plus(elapsed);
        if (canaryMissing.compareTo(FORGET) >= 0) {
            change(state.withoutStep(canary));
        }
    }

    private void judge(CanaryTrial running, Instant now) {
        CanaryJudge.Verdict verdict = running.judge();
        progress = Optional.of(verdict.why());
        if (verdict.result() == CanaryJudge.Result.UNDECIDED) {
            return;
        }
        ApplicationVersion canary = running.canary();
        RolloutState from = state.takenOverBy(plan.current(), now);
        int passed = state.stepOf(canary) + 1;
        if (verdict.result() == CanaryJudge.Result.BAD) {
            change(RolloutAction.rolledBack(from, canary, verdict.why(), RolloutAction.timestamp(from, now)));
        } else if (passed < running.rules().steps().size()) {
            change(from.withStep(canary, passed, 0));
        } else {
            // Use the lowest possible timestamp, so that a concurrent operator decision on another load balancer takes
            // precedence.
            change(RolloutAction.promoted(from, plan, canary, canary + " passed all steps", from.nextTimestamp(), now));
        }
    }

    /** Merges a message from another load balancer. */
    void received(String from, RolloutMessage message) {
        RolloutState other = message.state();
        if (other.equals(state)) {
            changeReports(() -> reports.received(from, message));
        } else {
            reports.received(from, message);
            RolloutState merged = state.merge(other);
            use(merged.with(choose(other.choice(), merged)));
        }
        CanaryTrial running = trial;
        if (running != null && other.equals(state)) {
            message.evidence().ifPresent(evidence -> running.received(from, evidence));
        }
    }

    /**
     * Returns whether it is time to send the application a test request, to verify an outage that another load balancer
     * has reported.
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
            use(state);
        }
    }

    /**
     * Decides which version is current when this load balancer and a peer disagree.
     *
     * @param other the peer's choice
     */
    private Choice choose(Choice other, RolloutState merged) {
        Choice own = state.choice();
        boolean better = Choice.BETTER.compare(other, own) > 0;
        Choice winner = better ? other : own;
        Choice loser = better ? own : other;
        if (winner.at() != loser.at()) {
            // The later promotion or rollback normally wins. But if its version is on hold or rolled back, fall back to
            // the earlier choice. That choice must be running and usable, and must not be a mere guess.
            boolean overruled = loser.since() != RolloutState.GUESSED
                    && isStopped(winner, merged)
                    && !isStopped(loser, merged)
                    && runs(loser.version());
            return overruled ? new Choice(loser.version(), winner.at() + 1, loser.since()) : winner;
        }
        if (better) {
            // Adopt the peer's choice, which takes precedence, unless its version is unusable and ours works. The peer
            // may not have noticed yet that its version has stopped. If we are wrong, its next report corrects us.
            return canServe(other, merged) || !canServe(own, merged) || state.isGuess() ? other : own;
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
        return isOffered(version) || reports.summary().serves(version);
    }

    /**
     * Applies an operator's decision.
     *
     * @param dryRun whether to compute the result without applying it
     * @return the resulting plan
     */
    RolloutPlan decide(RolloutAction action, Entry entry, String who, boolean dryRun, Instant now)
            throws RolloutAction.Refused {
        RolloutState next = action.apply(state.takenOverBy(plan.current(), now), plan, entry, who, now);
        if (dryRun) {
            return plan(next);
        }
        change(next);
        return plan;
    }

    RolloutPlan plan() {
        return plan;
    }

    RolloutState state() {
        return state;
    }

    RolloutStatus status() {
        Map<String, VersionState> remembered = new HashMap<>();
        remembered.put(state.current().text(), VersionState.RECENT);
        Stream.concat(state.marks().keySet().stream(), state.rollBacks().keySet().stream())
                .forEach(version -> state.mark(version)
                        // Skip a version that is on hold but still running. It would be reported as REPLACED below,
                        // although it may be a canary that still gets requests.
                        .filter(mark -> mark.kind() != Mark.Kind.HELD
                                || plan.entry(version).isEmpty())
                        .ifPresent(mark -> remembered.put(
                                version.text(),
                                mark.kind() == Mark.Kind.ROLLED_BACK
                                        ? VersionState.ROLLED_BACK
                                        : VersionState.REPLACED)));
        if (!state.isMarked(plan.current(), Mark.Kind.ROLLED_BACK)) {
            remembered.put(plan.current().text(), VersionState.CURRENT);
        }
        return new RolloutStatus(plan, progress, remembered);
    }

    RolloutMessage message() {
        return new RolloutMessage(
                application,
                state,
                plan.serving(),
                reports.here(),
                Optional.ofNullable(trial).map(CanaryTrial::own));
    }

    /** Returns whether there are changes to send to the peers, and clears that flag. */
    boolean takeUpdates() {
        boolean had = news;
        news = false;
        return had;
    }

    /** Returns whether the state must be saved because it could not be reconstructed after a restart. */
    boolean isWorthKeeping() {
        return offered.size() != 1 || state.hasDecisions() || !plan.current().equals(state.current());
    }

    /** Returns whether there is any state to send to the other load balancers. */
    boolean isWorthSharing() {
        return !offered.isEmpty() || state.hasDecisions();
    }
}
