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

/** The versions of one application, as one load balancer knows them. Not thread-safe. */
final class Rollout {
    /**
     * Time in which the current version may come back and go on. Another one serves meanwhile. Without this, a restart of all backends would
     * make the version current that happens to start first.
     */
    static final Duration GRACE = Duration.ofSeconds(15);

    /** Time after which the steps of a canary without endpoints are forgotten, and an application without offers and decisions. */
    static final Duration FORGET = Duration.ofMinutes(10);

    private final String application;
    private RolloutState state;
    private List<OfferedVersion> offered = List.of();
    private RolloutPlan plan = RolloutPlan.NONE;
    private @Nullable CanaryTrial trial;
    private Optional<String> progress = Optional.empty();

    private final PeerReports reports = new PeerReports();

    /** How long the state has been a guess, or another version has served in place of its current one. */
    private Duration unsure = Duration.ZERO;

    /** How long the canary that has passed steps has had no endpoint. */
    private Duration canaryMissing = Duration.ZERO;

    /** Whether the state's current version was ever offered here. If not, the state may be from an old file. */
    private boolean confirmed;

    /** Whether it waits for the state of the other load balancers. Meanwhile no version begins to serve. */
    private boolean asking;

    /** Whether the other load balancers should hear about it. */
    private boolean news;

    Rollout(String application, RolloutState state, boolean asking) {
        this.application = application;
        this.state = state;
        this.asking = asking;
    }

    /**
     * Takes what is offered now.
     *
     * @param versions each once, the lowest first
     * @param settled whether all backends in the cluster have announced their applications
     * @return whether other versions serve than before
     */
    boolean offer(List<OfferedVersion> versions, boolean settled, Instant now) {
        RolloutState next = state;
        if (state.isGuess() && !versions.isEmpty()) {
            // Most changes are upgrades, so the lowest version was probably there first.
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

    /** @return whether other versions serve than before */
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

    /** Lets time pass. */
    void tick(Duration elapsed, Rollouts.Traffic traffic, Instant now) {
        Reach before = reports.here();
        changeReports(() -> reports.tick(elapsed, application, plan, traffic));
        news |= before != reports.here() || reports.isInDoubt();
        if (isUnsure()) {
            unsure = unsure.plus(elapsed);
            // With several versions, load balancers may have chosen different ones, and have to agree soon.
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
            // The lowest possible timestamp, so that what a person has decided elsewhere meanwhile counts more.
            change(RolloutAction.promoted(from, plan, canary, canary + " passed all steps", from.nextTimestamp(), now));
        }
    }

    /** Takes what another load balancer says. */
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

    /** Whether another load balancer waits to hear if the serving versions answer here. */
    boolean isProbeDue() {
        return reports.isProbeDue();
    }

    /** Another load balancer is no longer in the cluster. */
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

    /** Which of two choices of the current version holds. */
    private Choice choose(Choice other, RolloutState merged) {
        Choice own = state.choice();
        boolean better = Choice.BETTER.compare(other, own) > 0;
        Choice winner = better ? other : own;
        Choice loser = better ? own : other;
        if (winner.at() != loser.at()) {
            // One side has promoted a version that the other side has held or rolled back.
            // The guess of a load balancer that has just joined is no such side.
            boolean overruled = loser.since() != RolloutState.GUESSED
                    && isStopped(winner, merged)
                    && !isStopped(loser, merged)
                    && runs(loser.version());
            return overruled ? new Choice(loser.version(), winner.at() + 1, loser.since()) : winner;
        }
        if (better) {
            // The other load balancer may not have noticed yet that its version has stopped. If that still runs, it
            // says so again.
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

    /** Whether a version is offered here, or serves at another load balancer. */
    private boolean runs(ApplicationVersion version) {
        return isOffered(version) || reports.summary().serves(version);
    }

    /**
     * Takes a person's decision.
     *
     * @param dryRun whether only to tell the result
     * @return the plan after it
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
                        // A canary that is held keeps its share.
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

    /** Whether there is news. Forgets it. */
    boolean takeUpdates() {
        boolean had = news;
        news = false;
        return had;
    }

    /** Whether a load balancer that starts could not find out the state by itself. */
    boolean isWorthKeeping() {
        return offered.size() != 1 || state.hasDecisions() || !plan.current().equals(state.current());
    }

    /** Whether it has something to tell the other load balancers. */
    boolean isWorthSharing() {
        return !offered.isEmpty() || state.hasDecisions();
    }
}
