package io.scrimplb.app.routing.rollout;

import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.routing.rollout.RolloutPlan.Entry;
import io.scrimplb.app.routing.rollout.RolloutPlan.Role;
import io.scrimplb.app.routing.rollout.RolloutState.Mark;
import java.time.Instant;
import java.util.Comparator;
import java.util.Locale;

/** What can be decided about a version. */
public enum RolloutAction {
    /** It gets all requests, and those that served until now get none. */
    PROMOTE,
    /** A canary keeps its share. Any other version waits. */
    HOLD,
    /** It gets no requests, even if no other version can serve. If it is the current version, the one before it serves again. */
    ROLL_BACK,
    /** Forgets what was decided about it, so that the settings apply again. */
    RESUME;

    /** The action does not fit the version. The message is one line for people. */
    public static final class Refused extends Exception {
        private static final long serialVersionUID = 1;

        Refused(String message) {
            super(message);
        }
    }

    /** Name in the admin API. */
    public String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /**
     * The state after a person's decision.
     *
     * @param state its current version is that of the plan
     * @param who name of the person's token
     */
    RolloutState apply(RolloutState state, RolloutPlan plan, Entry entry, String who, Instant now) throws Refused {
        ApplicationVersion version = entry.version();
        long at = timestamp(state, now);
        RolloutState from = state.decidedByPerson(at);
        return switch (this) {
            case PROMOTE -> promoted(resumed(from, version, at), plan, version, who + " promoted " + version, at, now);
            case HOLD -> held(from, plan, entry, who + " holds it", at);
            case ROLL_BACK ->
                rolledBack(
                        version.equals(plan.current()) ? returned(from, plan, at, now) : from,
                        version,
                        who + " rolled it back",
                        at);
            case RESUME -> resumed(from, version, at);
        };
    }

    /** A decision outranks all that its load balancer knew, whatever the clock says. */
    static long timestamp(RolloutState state, Instant now) {
        return Math.max(state.nextTimestamp(), now.toEpochMilli());
    }

    /** Writes tombstones even if no mark is known here, because another load balancer may have one. */
    private static RolloutState resumed(RolloutState state, ApplicationVersion version, long at) {
        return state.withMark(version, lifted(at)).withRollBack(version, lifted(at));
    }

    private static Mark lifted(long at) {
        return new Mark(Mark.Kind.LIFTED, "", at);
    }

    private static RolloutState chosen(RolloutState state, ApplicationVersion version, long at, Instant now) {
        return state.with(new RolloutState.Choice(version, at, now.toEpochMilli()))
                .withStep(ApplicationVersion.NONE, 0, 0);
    }

    /** Lifts no mark of the version: an automatic promotion must not undo a hold or a roll-back that it has not heard of. */
    static RolloutState promoted(
            RolloutState state, RolloutPlan plan, ApplicationVersion version, String why, long at, Instant now) {
        RolloutState next = chosen(state, version, at, now);
        for (Entry other : plan.versions()) {
            // Also those that only the canary kept waiting. They would be the next canary.
            boolean outdated = other.role() == Role.WAITING && other.version().compareTo(version) < 0;
            if (!other.version().equals(version) && (!other.role().waits() || outdated)) {
                next = next.withMark(other.version(), new Mark(Mark.Kind.REPLACED, why, at));
            }
        }
        return next;
    }

    static RolloutState rolledBack(RolloutState state, ApplicationVersion version, String why, long at) {
        // The first reason stays, because it may tell what was measured.
        String first = state.mark(version)
                .filter(mark -> mark.kind() == Mark.Kind.ROLLED_BACK)
                .map(Mark::why)
                .orElse(why);
        return state.withRollBack(version, new Mark(Mark.Kind.ROLLED_BACK, first, at, state.decidedAt() != at))
                .withoutStep(version);
    }

    private static RolloutState held(RolloutState state, RolloutPlan plan, Entry entry, String why, long at)
            throws Refused {
        ApplicationVersion version = entry.version();
        if (entry.role() == Role.REPLACED || entry.role() == Role.ROLLED_BACK) {
            throw new Refused(entry.sentence() + "; there is nothing to hold");
        }
        if (version.equals(plan.current())) {
            throw new Refused(version + " is the current version; hold the version that should not get more clients");
        }
        RolloutState next = state.withMark(version, new Mark(Mark.Kind.HELD, why, at));
        return entry.role() == Role.CANARY ? next.withStep(version, state.stepOf(version), at) : next;
    }

    /** Makes the version current that served before the current one, or serves beside it. */
    private static RolloutState returned(RolloutState state, RolloutPlan plan, long at, Instant now) throws Refused {
        ApplicationVersion current = plan.current();
        Entry before = plan.versions().stream()
                .filter(other -> !other.version().equals(current) && other.role() != Role.ROLLED_BACK)
                .filter(other -> other.role() != Role.WAITING || other.version().compareTo(current) < 0)
                .max(Comparator.comparing((Entry other) -> other.role() == Role.REPLACED)
                        .thenComparing(other -> other.version().compareTo(current) < 0)
                        .thenComparing(Entry::version))
                .orElseThrow(() -> new Refused("no earlier version is running that could replace " + current
                        + "; start one, or promote another version"));
        RolloutState next = chosen(state, before.version(), at, now).withMark(before.version(), lifted(at));
        // Versions that were replaced together come back together.
        for (ApplicationVersion other : state.marks().keySet()) {
            if (state.isMarked(other, Mark.Kind.REPLACED) && state.mark(other).equals(state.mark(before.version()))) {
                next = next.withMark(other, lifted(at));
            }
        }
        return next;
    }
}
