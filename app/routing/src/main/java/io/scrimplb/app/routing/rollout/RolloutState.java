package io.scrimplb.app.routing.rollout;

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
 * The replicated rollout state of an application. Each part is a last-writer-wins register with its own timestamp, so a
 * decision on one side of a partition does not undo an unrelated decision on the other side. Timestamps are
 * milliseconds of the hybrid logical clock.
 *
 * @param decidedAt the timestamp of the latest operator decision, or 0
 * @param marks the held and replaced versions; at most {@link #MAX_MARKS}
 * @param rollBacks the rolled-back versions; at most {@link #MAX_MARKS}. They are stored separately so that no other
 *     mark can overwrite a rollback
 */
public record RolloutState(
        long decidedAt,
        Choice choice,
        Step step,
        SortedMap<ApplicationVersion, Mark> marks,
        SortedMap<ApplicationVersion, Mark> rollBacks) {
    /**
     * The value of {@code Choice.since} when the current version is only a guess. It is the latest possible time, so a
     * guess loses when load balancers compare whose version has been current longest.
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
     * Which version is current, and since when. Other versions get requests only if they are compatible with it.
     *
     * @param at when a promotion or rollback last set the current version, or 0. A failover does not change it
     * @param since when the version became current, or {@link #GUESSED} if it was picked only for being the lowest
     *     known version
     */
    public record Choice(ApplicationVersion version, long at, long since) {
        /**
         * Decides who is right when load balancers disagree about the current version. The later promotion or rollback
         * wins. On a tie, the version that has been current longer wins, so that one load balancer with a network
         * problem cannot make the whole cluster fail over.
         */
        static final Comparator<Choice> BETTER = Comparator.comparingLong(Choice::at)
                .thenComparing(Choice::since, Comparator.reverseOrder())
                .thenComparing(Choice::version, Comparator.reverseOrder());
    }

    /** How many steps a canary has passed. */
    public record Step(ApplicationVersion canary, int passed, long at) {}

    /**
     * Records that a version was put on hold, replaced or rolled back, or that such a decision was cancelled.
     *
     * @param why who made the decision or what was measured, worded to follow "because"
     * @param automatic whether this is an automatic rollback
     */
    public record Mark(Kind kind, String why, long at, boolean automatic) {
        public Mark(Kind kind, String why, long at) {
            this(kind, why, at, false);
        }

        /**
         * The kinds of decision about a version. The constants are in failover order: a version on hold, for example,
         * is tried before one that was replaced.
         */
        public enum Kind {
            /** A tombstone that cancels earlier decisions about the version. */
            LIFTED,
            /**
             * An operator has paused the version's rollout. A canary keeps its percentage of the clients, and any other
             * version gets none.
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
        // Limit the number of stored rollbacks. Evict the tombstones (LIFTED) first, because every manual promotion
        // adds one. Evict automatic rollbacks next, so that they cannot push out one that an operator ordered.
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

    /**
     * Returns whether an operator has approved {@code version} later than the timestamp {@code after}. Promoting it,
     * resuming it and rolling back to it all count as approval.
     */
    public boolean isAskedFor(ApplicationVersion version, long after) {
        Mark mark = marks.get(version);
        return mark != null && mark.kind() == Mark.Kind.LIFTED && mark.at() > after;
    }

    /** Returns whether another version was promoted in place of the given version. */
    public boolean isReplaced(ApplicationVersion version) {
        return isMarked(version, Mark.Kind.REPLACED);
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
     * Merges two states, keeping the later decision about each version and the later canary step. The current version
     * is not merged, because choosing it requires knowing which versions are running.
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
     * Returns a state in which {@code version} is current although it was not promoted, for example because the
     * previous version has stopped.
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
     * @param at the timestamp of the operator's decision. Pass 0 for an automatic step, so that it loses to any
     *     concurrent operator decision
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
