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
 * What the load balancers remember about the versions of an application. Each part is a last-writer-wins register with its own timestamp, so
 * a decision on one side of a partition undoes no other decision on the other side. Timestamps are milliseconds of the hybrid logical clock.
 *
 * @param decidedAt timestamp of the last decision of a person; 0 for none
 * @param marks which versions are held or replaced; at most {@link #MAX_MARKS}
 * @param rollBacks which versions are rolled back; at most {@link #MAX_MARKS}. Kept apart, so that no other mark can overwrite a roll-back
 */
public record RolloutState(
        long decidedAt,
        Choice choice,
        Step step,
        SortedMap<ApplicationVersion, Mark> marks,
        SortedMap<ApplicationVersion, Mark> rollBacks) {
    /** A guess gives way to whatever another load balancer knows. */
    static final long GUESSED = Long.MAX_VALUE;

    /** With more, the oldest is forgotten. */
    public static final int MAX_MARKS = 32;

    private static final Comparator<Mark> LATER_MARK =
            Comparator.comparingLong(Mark::at).thenComparing(Mark::kind).thenComparing(Mark::why);

    private static final Comparator<Step> LATER_STEP =
            Comparator.comparingLong(Step::at).thenComparingInt(Step::passed).thenComparing(Step::canary);

    /** The state of an application about which nothing is known. */
    public static final RolloutState UNKNOWN = first(ApplicationVersion.NONE, GUESSED);

    /**
     * The current version, with which the others have to be compatible.
     *
     * @param at timestamp of the last promotion or roll-back that chose a version; 0 for none. Stays when another version takes over by itself
     * @param since when the version became the current one; {@link #GUESSED} if it is only the lowest of those that were found
     */
    public record Choice(ApplicationVersion version, long at, long since) {
        /**
         * The later decision wins. After the same one, the version that has been current for longer wins: a load balancer that was cut off from
         * it must not end it for all.
         */
        static final Comparator<Choice> BETTER = Comparator.comparingLong(Choice::at)
                .thenComparing(Choice::since, Comparator.reverseOrder())
                .thenComparing(Choice::version, Comparator.reverseOrder());
    }

    /** How many steps a canary has passed. */
    public record Step(ApplicationVersion canary, int passed, long at) {}

    /**
     * A decision about a version.
     *
     * @param why who decided it, or what was seen; completes a sentence about the version
     * @param automatic whether it is a roll-back that no person has decided
     */
    public record Mark(Kind kind, String why, long at, boolean automatic) {
        public Mark(Kind kind, String why, long at) {
            this(kind, why, at, false);
        }

        /** In the order in which such versions take over if no other can serve. */
        public enum Kind {
            /** A tombstone: earlier marks no longer count. */
            LIFTED,
            /** It gets no more clients than it has as a canary, or none. */
            HELD,
            /** Another version was promoted. */
            REPLACED,
            /** It never takes over. */
            ROLLED_BACK
        }
    }

    public RolloutState {
        marks = newest(marks, LATER_MARK);
        // Each promotion leaves a tombstone, and those must not push a roll-back out. Nor must failing canaries push
        // out that of a person.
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

    /** The decision that holds for a version. */
    Optional<Mark> mark(ApplicationVersion version) {
        return inForce(rollBacks, version).or(() -> inForce(marks, version));
    }

    private static Optional<Mark> inForce(Map<ApplicationVersion, Mark> among, ApplicationVersion version) {
        return Optional.ofNullable(among.get(version)).filter(mark -> mark.kind() != Mark.Kind.LIFTED);
    }

    boolean isMarked(ApplicationVersion version, Mark.Kind kind) {
        return mark(version).filter(mark -> mark.kind() == kind).isPresent();
    }

    /** Whether a person has promoted or resumed a version, or rolled back to it, later than a timestamp. */
    public boolean isAskedFor(ApplicationVersion version, long after) {
        Mark mark = marks.get(version);
        return mark != null && mark.kind() == Mark.Kind.LIFTED && mark.at() > after;
    }

    /** Whether another version was promoted in place of this one. */
    public boolean isReplaced(ApplicationVersion version) {
        return isMarked(version, Mark.Kind.REPLACED);
    }

    /** Number of steps that a version has passed. */
    int stepOf(ApplicationVersion version) {
        return step.canary().equals(version) ? step.passed() : 0;
    }

    /** Whether there is more to remember than the current version. */
    boolean hasDecisions() {
        return step.passed() > 0 || !marks.isEmpty() || !rollBacks.isEmpty();
    }

    /** The lowest timestamp that outranks all decisions in this state. */
    long nextTimestamp() {
        long latest = Math.max(decidedAt, Math.max(choice.at(), step.at()));
        return 1
                + Stream.concat(marks.values().stream(), rollBacks.values().stream())
                        .mapToLong(Mark::at)
                        .reduce(latest, Math::max);
    }

    /** The later one of each mark and of the steps. The current version stays, because its choice depends on which versions run. */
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

    /** A version has become the current one without a decision. */
    RolloutState takenOverBy(ApplicationVersion version, Instant now) {
        if (isGuess()) {
            return with(new Choice(version, choice.at(), now.toEpochMilli()));
        }
        return version.equals(current())
                ? this
                : with(new Choice(version, choice.at(), Math.max(now.toEpochMilli(), choice.since() + 1)));
    }

    /** @param at 0 unless a person decides, so that the step loses to all that persons decide at the same time */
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
