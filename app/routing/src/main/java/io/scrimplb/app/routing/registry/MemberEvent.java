package io.scrimplb.app.routing.registry;

import java.util.Locale;
import java.util.Optional;

/** Changes of a member. */
public enum MemberEvent {
    JOIN,
    LEAVE,
    /** The member does not answer. */
    SUSPECT,
    /** It answers again. */
    UNSUSPECT;

    /** For the log. */
    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** The value of the metric label {@code event}; empty if the event is not counted. */
    public Optional<String> metricLabel() {
        return this == UNSUSPECT ? Optional.empty() : Optional.of(label());
    }
}
