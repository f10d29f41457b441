package io.scrimplb.app.routing.rollout;

import com.fasterxml.jackson.databind.EnumNamingStrategies.UpperSnakeCaseStrategy;
import com.fasterxml.jackson.databind.annotation.EnumNaming;
import io.scrimplb.app.model.application.ApplicationVersion;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.stream.Stream;

/**
 * The replicated rollout state of an application. Each part has its own timestamp and is merged separately, so
 * unrelated changes survive a network partition. Timestamps are epoch milliseconds.
 *
 * @param decidedAt the timestamp of the latest operator decision, or 0
 * @param marks the versions that are on hold or replaced; at most {@link #MAX_MARKS}
 * @param rollBacks the rolled-back versions; at most {@link #MAX_MARKS}. A separate map keeps other decisions from
 *     overwriting a rollback
 */
public record RolloutState(
        long decidedAt,
        Choice choice,
        Step step,
        SortedMap<ApplicationVersion, Mark> marks,
        SortedMap<ApplicationVersion, Mark> rollBacks) {
    /**
     * The value of {@code Choice.since} when a load balancer had to guess which version to serve. In a disagreement,
     * the earlier time wins, so this value makes the guess lose.
     */
    static final long GUESSED = Long.MAX_VALUE;

    /**
     * Maximum number of versions in each of the maps {@code marks} and {@code rollBacks}. The oldest decision is
     * evicted first.
     */
    public static final int MAX_MARKS = 32;

    private static final Comparator<Mark> LATER_MARK =
            Comparator.comparingLong(Mark::at).thenComparing(Mark::kind).thenComparing(Mark::why);

    private static final Comparator<Step> LATER_STEP =
            Comparator.comparingLong(Step::at).thenComparingInt(Step::passed).thenComparing(Step::canary);

    /** The state of an application about which nothing is known. */
    public static final RolloutState UNKNOWN = first(ApplicationVersion.NONE, GUESSED);

    /**
     * Records the application's current version. Requests go only to this version and compatible ones.
     *
     * @param at the time of the last promotion or rollback, or 0 if there has been none
     * @param since when the version became current, whether by promotion, rollback or failover; {@link #GUESSED} for a
     *     version chosen by default
     */
    public record Choice(ApplicationVersion version, long at, long since) {
        /**
         * Decides which version to serve when load balancers disagree. The most recent promotion or rollback wins.
         *
         * <p>Apart from that, the longer-serving version wins. A load balancer may fail over just because its own
         * network is bad, and the others should not follow it.
         */
        static final Comparator<Choice> BETTER = Comparator.comparingLong(Choice::at)
                .thenComparing(Choice::since, Comparator.reverseOrder())
                .thenComparing(Choice::version, Comparator.reverseOrder());
    }

    /** How many steps a canary has passed. */
    public record Step(ApplicationVersion canary, int passed, long at) {}

    /**
     * A decision to pause, replace or roll back a version, or to cancel an earlier decision.
     *
     * @param why the user action or measurement that led to the decision, phrased to follow the word "because"
     * @param automatic whether this is an automatic rollback
     */
    public record Mark(Kind kind, String why, long at, boolean automatic) {
        public Mark(Kind kind, String why, long at) {
            this(kind, why, at, false);
        }

        /**
         * The possible decisions about a version. The order of the constants determines which version takes over in a
         * failover. For example, a version marked {@code HELD} is tried before one marked {@code REPLACED}.
         */
        @EnumNaming(UpperSnakeCaseStrategy.class)
        public enum Kind {
            /** A tombstone that cancels earlier decisions about the version. */
            LIFTED,
            /**
             * An operator has paused this version's rollout. If the version is already a canary, it keeps its current
             * percentage of clients. If not, it gets no clients.
             */
            HELD,
            /** Another version was promoted. */
            REPLACED,
            /** The version was rolled back. It gets no requests, even if no other version can serve. */
            ROLLED_BACK
        }
    }

    public RolloutState {
        marks = newest(marks, LATER_MARK);
        // If there are too many entries, first forget the rollbacks that have been cancelled, then the automatic ones.
        // Keep manual rollbacks the longest.
        rollBacks = newest(
                rollBacks,
                Comparator.comparing(Mark::kind)
                        .thenComparing(mark -> !mark.automatic())
                        .thenComparing(LATER_MARK));
    }

    private static SortedMap<ApplicationVersion, Mark> newest(
            SortedMap<ApplicationVersion, Mark> all, Comparator<Mark> order) {
        if (all.isEmpty()) {
            return Collections.emptySortedMap();
        }
        SortedMap<ApplicationVersion, Mark> kept = new TreeMap<>(all);
        while (kept.size() > MAX_MARKS) {
            kept.remove(Collections.min(kept.entrySet(), Map.Entry.comparingByValue(order))
                    .getKey());
        }
        return Collections.unmodifiableSortedMap(kept);
    }

    static RolloutState first(ApplicationVersion current, long since) {
        return new RolloutState(
                0,
                new Choice(current, 0, since),
                new Step(ApplicationVersion.NONE, 0, 0),
                Collections.emptySortedMap(),
                Collections.emptySortedMap());
    }

    ApplicationVersion current() {
        return choice.version();
    }

    boolean isGuess() {
        return choice.since() == GUESSED;
    }

    /**
     * Returns the decision currently in effect for a version: on hold, replaced or rolled back. Returns empty if there
     * is none.
     */
    Optional<Mark> mark(ApplicationVersion version) {
        return inForce(rollBacks, version).or(() -> inForce(marks, version));
    }

    private static Optional<Mark> inForce(Map<ApplicationVersion, Mark> among, ApplicationVersion version) {
        return Optional.ofNullable(among.get(version)).filter(mark -> mark.kind() != Mark.Kind.LIFTED);
    }

    boolean isMarked(ApplicationVersion version, Mark.Kind kind) {
        return mark(version).filter(mark -> mark.kind() == kind).isPresent();
    }

    /** Returns whether this state records the replacement of a version that an earlier state does not know about. */
    boolean hasReplacementsBeyond(RolloutState earlier) {
        return marks.entrySet().stream()
                .anyMatch(entry -> entry.getValue().kind() == Mark.Kind.REPLACED
                        && !entry.getValue().equals(earlier.marks.get(entry.getKey())));
    }

    /** Returns the number of canary steps that a version has passed. */
    int stepOf(ApplicationVersion version) {
        return step.canary().equals(version) ? step.passed() : 0;
    }

    /** Returns whether the state records any decision about a version or any canary progress. */
    boolean hasDecisions() {
        return step.passed() > 0 || !marks.isEmpty() || !rollBacks.isEmpty();
    }

    /** Returns the lowest timestamp that is later than all decisions in this state. */
    long nextTimestamp() {
        long latest = Math.max(decidedAt, Math.max(choice.at(), step.at()));
        return 1
                + Stream.concat(marks.values().stream(), rollBacks.values().stream())
                        .mapToLong(Mark::at)
                        .reduce(latest, Math::max);
    }

    /**
     * Merges two states, keeping the latest decision about each version and the latest canary step. The current version
     * is left unchanged. The caller must choose that separately, based on which versions are running.
     */
    RolloutState merge(RolloutState other) {
        return new RolloutState(
                Math.max(decidedAt, other.decidedAt),
                choice,
                BinaryOperator.maxBy(LATER_STEP).apply(step, other.step),
                merge(marks, other.marks),
                merge(rollBacks, other.rollBacks));
    }

    private static SortedMap<ApplicationVersion, Mark> merge(
            SortedMap<ApplicationVersion, Mark> own, Map<ApplicationVersion, Mark> others) {
        SortedMap<ApplicationVersion, Mark> all = new TreeMap<>(own);
        others.forEach((version, mark) -> all.merge(version, mark, BinaryOperator.maxBy(LATER_MARK)));
        return all;
    }

    RolloutState with(Choice next) {
        return new RolloutState(decidedAt, next, step, marks, rollBacks);
    }

    /**
     * Returns a copy with a new current version. Used when a version takes over without a promotion, as in a failover.
     */
    RolloutState takenOverBy(ApplicationVersion version, Instant now) {
        if (isGuess()) {
            return with(new Choice(version, choice.at(), now.toEpochMilli()));
        }
        return version.equals(current())
                ? this
                : with(new Choice(version, choice.at(), Math.max(now.toEpochMilli(), choice.since() + 1)));
    }

    /**
     * Returns a copy that records how many steps a canary has passed.
     *
     * @param at the time of the operator's decision. Pass 0 for an automatic step, so that a concurrent operator
     *     decision wins
     */
    RolloutState withStep(ApplicationVersion version, int passed, long at) {
        return new RolloutState(
                decidedAt, choice, new Step(version, passed, Math.max(at, step.at() + 1)), marks, rollBacks);
    }

    RolloutState withoutStep(ApplicationVersion version) {
        return step.canary().equals(version) ? withStep(ApplicationVersion.NONE, 0, 0) : this;
    }

    RolloutState withMark(ApplicationVersion version, Mark mark) {
        return new RolloutState(decidedAt, choice, step, merge(marks, Map.of(version, mark)), rollBacks);
    }

    RolloutState withRollBack(ApplicationVersion version, Mark mark) {
        return new RolloutState(decidedAt, choice, step, marks, merge(rollBacks, Map.of(version, mark)));
    }

    RolloutState decidedByPerson(long at) {
        return new RolloutState(at, choice, step, marks, rollBacks);
    }
}
