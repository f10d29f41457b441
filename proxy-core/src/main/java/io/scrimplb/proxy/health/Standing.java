package io.scrimplb.proxy.health;

/** How suitable an endpoint is for a new request, from worst to best. Balancers choose among the endpoints with the best standing. */
public enum Standing {
    /**
     * The endpoint must not be chosen even if there is no other, for example because it is out of service, paused or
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
     * The endpoint is not failing a health check, but there is another reason to avoid it. Its member may be leaving or
     * suspected of having failed, or the endpoint may have been ejected for bad responses or a full listen backlog.
     */
    DOUBTED,
    FIT;

    public boolean isAtLeast(Standing other) {
        return ordinal() >= other.ordinal();
    }
}
