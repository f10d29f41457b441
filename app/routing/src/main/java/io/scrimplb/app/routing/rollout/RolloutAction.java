package io.scrimplb.app.routing.rollout;

import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.routing.rollout.RolloutPlan.Entry;
import io.scrimplb.app.routing.rollout.RolloutPlan.Role;
import io.scrimplb.app.routing.rollout.RolloutState.Mark;
import io.scrimplb.io.KebabCase;
import java.time.Instant;
import java.util.Comparator;

/** The actions that can be applied to a version during a rollout. */
public enum RolloutAction {
    /** Switches all requests to the version. */
    PROMOTE,
    /**
     * Pauses the version's rollout. If the version is a canary, it keeps its current percentage of clients. Otherwise
     * it gets no requests. The current version cannot be put on hold.
     */
    HOLD,
    /**
     * Stops sending requests to the version. It is not used even as a last resort. If it was the application's current
     * version, traffic returns to the previous one.
     */
    ROLL_BACK,
    /** Undoes a hold, replacement or rollback, so that the version's normal rollout continues. */
    RESUME;

    /** Thrown if an action cannot be applied to a version. The message is a single line intended for the user. */
    public static final class Refused extends Exception {
        private static final long serialVersionUID = 1;

        Refused(String message) {
            super(message);
        }
    }

    /** Returns the action's name in the admin API. */
    public String label() {
        return KebabCase.of(this);
    }

    /**
     * Returns the rollout state after an operator has applied this action.
     *
     * @param state the state before the action. It must agree with {@code plan} on which application version is current
     * @param who the name of the operator's token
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

    /** Returns a timestamp for a new decision. It is later than all known decisions, even if the clock is behind. */
    static long timestamp(RolloutState state, Instant now) {
        return Math.max(state.nextTimestamp(), now.toEpochMilli());
    }

    /**
     * Cancels any hold, replacement or rollback of the version. This also overrides earlier decisions that have not
     * reached us yet.
     */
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

    /**
     * Makes {@code version} current, marks the previous versions as replaced, and returns the new state.
     *
     * <p>This method is also used for automatic promotions, which must not override an operator's decision. It
     * therefore leaves any hold or rollback of {@code version} in place.
     */
    static RolloutState promoted(
            RolloutState state, RolloutPlan plan, ApplicationVersion version, String why, long at, Instant now) {
        RolloutState next = chosen(state, version, at, now);
        for (Entry other : plan.versions()) {
            // The promoted version replaces those that are serving now. Mark older standby versions as replaced too, so
            // that we do not start rolling out one of them next.
            boolean outdated = other.role() == Role.WAITING && other.version().compareTo(version) < 0;
            if (!other.version().equals(version) && (!other.role().waits() || outdated)) {
                next = next.withMark(other.version(), new Mark(Mark.Kind.REPLACED, why, at));
            }
        }
        return next;
    }

    /**
     * Promotes a version because the active ones have stopped. The timestamp is the oldest possible, so that a
     * simultaneous decision of an operator wins.
     */
    static RolloutState takenOver(RolloutState state, RolloutPlan plan, ApplicationVersion version, Instant now) {
        long at = state.nextTimestamp();
        String why = version + " took over while it was out of service; to switch back, promote it";
        return promoted(state.withMark(version, lifted(at)), plan, version, why, at, now)
                .withMark(plan.current(), new Mark(Mark.Kind.REPLACED, why, at));
    }

    /**
     * Lets a replaced version start again like a new one, because the operator has changed a source to it. A hold or a
     * rollback stays in force. The timestamp is the oldest possible, so that all load balancers make the same mark, and
     * any later replacement wins.
     */
    static RolloutState changedBack(RolloutState state, ApplicationVersion version) {
        return state.mark(version)
                .filter(mark -> mark.kind() == Mark.Kind.REPLACED)
                .map(mark -> state.withMark(version, lifted(mark.at() + 1)))
                .orElse(state);
    }

    static RolloutState rolledBack(RolloutState state, ApplicationVersion version, String why, long at) {
        // If the version was already rolled back, keep the original reason, because it may quote the canary's failure
        // rate or latency.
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
            throw new Refused(version + " is the current version; only other versions can be put on hold");
        }
        RolloutState next = state.withMark(version, new Mark(Mark.Kind.HELD, why, at));
        return entry.role() == Role.CANARY ? next.withStep(version, state.stepOf(version), at) : next;
    }

    /** Returns the state after rolling back to another running version, preferably one that used to serve. */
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
        // The promotion that is being undone may have replaced several versions at once. Put all of them back in
        // service.
        for (ApplicationVersion other : state.marks().keySet()) {
            if (state.isMarked(other, Mark.Kind.REPLACED) && state.mark(other).equals(state.mark(before.version()))) {
                next = next.withMark(other, lifted(at));
            }
        }
        return next;
    }
}
