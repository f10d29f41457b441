package io.scrimplb.proxy.health;

/** How suitable an endpoint is for a new request, from worst to best. Balancers choose among the endpoints with the best standing. */
public enum Standing {
    /** It must not be chosen even if there is no other endpoint, for example because it is out of service or held. */
    EXCLUDED,
    /** It is ejected because it accepts no connections. */
    UNREACHABLE,
    /** It fails its health checks, but accepts connections as far as is known. */
    UNHEALTHY,
    /** It is waiting for the result of its first health check. */
    UNCHECKED,
    /** It fails no health check, but its member is suspected or leaving, or it is ejected for bad responses or a full backlog. */
    DOUBTED,
    FIT;

    public boolean isAtLeast(Standing other) {
        return ordinal() >= other.ordinal();
    }
}
