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
     * How long the current version may be missing before the version that serves in its place becomes current. Without
     * this delay, a restart of all backends would promote whichever version came up first.
     */
    static final Duration GRACE = Duration.ofSeconds(15);

    /**
     * How long a canary's progress is kept while the canary has no endpoints. An application's state is kept equally
     * long if no version is offered and no decision is recorded.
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
     * How long the current version has been in doubt. It is in doubt if it was only guessed, or if another version is
     * serving in its place.
     */
    private Duration unsure = Duration.ZERO;

    /** How long a canary that has passed at least one step has been without endpoints. */
    private Duration canaryMissing = Duration.ZERO;

    /**
     * Whether this load balancer has ever been offered the version that {@code state} names as current. If not, the
     * state may come from an old file.
     */
    private boolean confirmed;

    /**
     * Whether this load balancer is waiting for its peers' state. No additional version may start serving until then.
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
     * Updates the offered versions.
     *
     * @param versions the distinct versions in ascending order
     * @param settled whether all backends in the cluster have announced their applications
     * @return whether the serving versions changed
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

    /** @return whether the serving versions changed */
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
            // After a delay, record the version that is actually serving as the current one. The delay is normally
            // short, so that load balancers that chose different versions agree quickly. Wait longer if there is only
            // one version and an operator has put it on hold.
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
     * Returns whether it is time to probe the serving versions. Probes are needed when a peer has lost contact with
     * those versions and wants to know whether this load balancer still reaches them.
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

    /** Resolves a conflict between the local and a peer's choice of the current version. */
    private Choice choose(Choice other, RolloutState merged) {
        Choice own = state.choice();
        boolean better = Choice.BETTER.compare(other, own) > 0;
        Choice winner = better ? other : own;
        Choice loser = better ? own : other;
        if (winner.at() != loser.at()) {
            // The later choice normally wins. Fall back to the earlier choice if the later one's version has been put
            // on hold or rolled back. Never fall back to the initial guess of a newly joined load balancer.
            boolean overruled = loser.since() != RolloutState.GUESSED
                    && isStopped(winner, merged)
                    && !isStopped(loser, merged)
                    && runs(loser.version());
            return overruled ? new Choice(loser.version(), winner.at() + 1, loser.since()) : winner;
        }
        if (better) {
            // Adopt the peer's higher-ranked choice, unless its version cannot serve and ours can. The peer may not
            // have noticed yet that its version has stopped. If that version is running after all, the peer will report
            // it again.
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

    /** Returns whether a version is offered here or is served by another load balancer. */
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
                        // Do not report a running version as replaced just because an operator has put it on hold. A
                        // canary on hold keeps its percentage of the clients.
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
