package io.scrimplb.app.routing.registry;

import java.util.Locale;
import java.util.Optional;

/** The kinds of change in a member's state. */
public enum MemberEvent {
    JOIN,
    LEAVE,
    /** The member has stopped responding. */
    SUSPECT,
    /** The member is responding again. */
    UNSUSPECT;

    /** Returns the name used in log messages. */
    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Returns the value of the {@code event} metric label, or empty if the event is not counted. */
    public Optional<String> metricLabel() {
        return this == UNSUSPECT ? Optional.empty() : Optional.of(label());
    }
}
