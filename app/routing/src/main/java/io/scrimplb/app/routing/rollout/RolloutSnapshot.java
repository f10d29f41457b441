package io.scrimplb.app.routing.rollout;

import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.model.application.RolloutSettings;
import io.scrimplb.app.routing.rollout.RolloutPlan.Entry;
import io.scrimplb.app.routing.rollout.RolloutState.Choice;
import io.scrimplb.app.routing.rollout.RolloutState.Mark;
import io.scrimplb.membership.ApplicationUsage.VersionState;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The rollout of one application at one moment: which versions get requests, and the facts that led to that decision.
 * Immutable, so deriving the next snapshot has no effect until it is passed to {@link Rollouts#apply}.
 *
 * @param offered the distinct running versions in ascending order
 * @param down the versions that are defined, but have no endpoint at present
 * @param sources what each source defined when it was last seen
 * @param trial the measurements for the current step of an automatic rollout, or null if there is none
 * @param progress see {@link RolloutStatus#progress}
 */
public record RolloutSnapshot(
        RolloutState state,
        List<OfferedVersion> offered,
        List<OfferedVersion> down,
        SourceHistory sources,
        PeerReports.Summary peers,
        RolloutPlan plan,
        @Nullable CanaryTrial trial,
        Optional<String> progress) {
    /**
     * The snapshot for an application that has never declared a version, and so has nothing to roll out. Test for it
     * with {@code ==}.
     */
    public static final RolloutSnapshot NONE = initial(RolloutState.UNKNOWN, SourceHistory.EMPTY);

    static RolloutSnapshot initial(RolloutState state, SourceHistory sources) {
        var noPeers = new PeerReports.Summary(List.of(), false, false);
        return new RolloutSnapshot(
                state, List.of(), List.of(), sources, noPeers, RolloutPlan.NONE, null, Optional.empty());
    }

    /**
     * Decides which of the running versions get requests. Returns this snapshot if nothing has changed.
     *
     * @param running the defined versions with their numbers of endpoints, possibly with duplicates
     * @param present supplies the sources that are present; not called for an application without versions
     */
    public RolloutSnapshot withVersions(
            List<OfferedVersion> running, Supplier<List<SourceVersions>> present, RolloutInput input) {
        if (this == NONE && running.stream().allMatch(offer -> offer.version().equals(ApplicationVersion.NONE))) {
            return this;
        }
        List<OfferedVersion> versions = OfferedVersion.joined(
                running.stream().filter(offer -> offer.endpoints() > 0).toList());
        List<OfferedVersion> stopped = OfferedVersion.joined(running).stream()
                .filter(offer -> offer.endpoints() == 0)
                .toList();
        RolloutState next = state;
        if (state.isGuess() && !versions.isEmpty()) {
            // We have no record of which running version is the established one and which is being rolled out. Most
            // deploys are upgrades, so assume that the lowest version is the established one.
            SortedSet<ApplicationVersion> all = new TreeSet<>();
            versions.forEach(offer -> all.add(offer.version()));
            peers.serving().forEach(all::addAll);
            stopped.stream()
                    .map(OfferedVersion::version)
                    .filter(state.current()::equals)
                    .forEach(all::add);
            boolean certain = input.settled() && !input.awaitingPeers() && all.size() == 1;
            long since = certain ? input.now().toEpochMilli() : RolloutState.GUESSED;
            next = state.with(new Choice(all.first(), state.choice().at(), since));
        }
        SourceHistory.Update update = sources.update(present.get());
        for (ApplicationVersion version : update.changedTo()) {
            next = RolloutAction.changedBack(next, version);
        }
        RolloutSnapshot planned = versions.equals(offered) && stopped.equals(down) && next.equals(state)
                ? this
                : replan(next, versions, stopped, peers, input.awaitingPeers());
        return planned.withSources(update.history());
    }

    /**
     * Recomputes which versions get requests, given the latest state, running versions and peer reports. The
     * measurements of an automatic rollout are carried over only if the same canary version is still at the same step.
     */
    RolloutSnapshot replan(
            RolloutState nextState,
            List<OfferedVersion> versions,
            List<OfferedVersion> stopped,
            PeerReports.Summary reports,
            boolean awaitingPeers) {
        RolloutPlan next = versions.isEmpty()
                ? RolloutPlan.NONE
                : RolloutPlanner.plan(nextState, versions, stopped, reports, plan);
        if (awaitingPeers && !plan.serving().containsAll(next.serving())) {
            next = RolloutPlanner.undecided(nextState, versions);
        }
        ApplicationVersion canary =
                next.canary().filter(entry -> !entry.held()).map(Entry::version).orElse(null);
        RolloutSettings.Automatic rules = versions.stream()
                .filter(offer -> offer.version().equals(canary))
                .flatMap(offer -> offer.settings().automatic().stream())
                .findFirst()
                .orElse(null);
        var planned = new RolloutSnapshot(nextState, versions, stopped, sources, reports, next, null, Optional.empty());
        if (canary == null || rules == null) {
            return planned;
        }
        boolean sameStep = nextState.equals(state) && next.current().equals(plan.current());
        if (sameStep
                && trial != null
                && trial.canary().equals(canary)
                && trial.rules().equals(rules)) {
            return planned.withTrial(trial, progress);
        }
        CanaryTrial started = CanaryTrial.start(next.current(), canary, rules);
        return planned.withTrial(started, Optional.of(started.judge().why()));
    }

    RolloutSnapshot withTrial(CanaryTrial nextTrial, Optional<String> nextProgress) {
        return new RolloutSnapshot(state, offered, down, sources, peers, plan, nextTrial, nextProgress);
    }

    RolloutSnapshot withSources(SourceHistory next) {
        return next.equals(sources)
                ? this
                : new RolloutSnapshot(state, offered, down, next, peers, plan, trial, progress);
    }

    boolean isOffered(ApplicationVersion version) {
        return offered.stream().anyMatch(offer -> offer.version().equals(version));
    }

    public RolloutStatus status() {
        if (this == NONE) {
            return RolloutStatus.NONE;
        }
        Map<String, VersionState> remembered = new HashMap<>();
        remembered.put(state.current().text(), VersionState.RECENT);
        Stream.concat(state.marks().keySet().stream(), state.rollBacks().keySet().stream())
                .forEach(version -> state.mark(version)
                        // A version whose rollout is paused may still get requests. Do not show it as replaced while it
                        // is running.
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
}
