package io.scrimplb.proxy.spec;

/** An endpoint state set by an operator. The constants are ordered from least to most restrictive. */
public enum AdminState {
    /** The endpoint receives requests normally. */
    ENABLED,
    /**
     * The endpoint finishes its requests but receives no new requests. Health checks continue, because it may be needed
     * again soon.
     */
    DRAINING,
    /** The endpoint finishes its requests but receives no new requests or health checks. */
    DISABLED;

    /** Returns the more restrictive of the two states. */
    public AdminState or(AdminState other) {
        return compareTo(other) < 0 ? other : this;
    }
}
