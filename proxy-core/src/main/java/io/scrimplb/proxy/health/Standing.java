package io.scrimplb.proxy.health;

/**
 * Rates an endpoint's ability to take a new request. The constants are ordered from worst to best. Only the best-rated
 * endpoints are considered for a request.
 */
public enum Standing {
    /**
     * The endpoint must never be chosen, not even as a last resort. For example, it is out of service, paused or
     * asleep.
     */
    EXCLUDED,
    /** The endpoint has been ejected because it accepts no connections. */
    UNREACHABLE,
    /** The endpoint is failing its health checks, but is believed to accept connections. */
    UNHEALTHY,
    /** The endpoint is waiting for the result of its first health check. */
    UNCHECKED,
    /**
     * The endpoint is not failing health checks, but should be avoided for one of these reasons:
     *
     * <ul>
     * <li>Its backend is leaving the cluster or may have failed.
     * <li>It was ejected because of bad responses or a full listen backlog.
     * </ul>
     */
    UNCERTAIN,
    FIT;

    public boolean isAtLeast(Standing other) {
        return ordinal() >= other.ordinal();
    }
}
