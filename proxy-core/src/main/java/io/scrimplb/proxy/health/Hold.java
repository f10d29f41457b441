package io.scrimplb.proxy.health;

/**
 * Indicates whether a member has suspended traffic to an endpoint. A member does so when it deliberately stops the
 * application, or just before. A held endpoint receives no requests or health checks, and does not count as failed.
 */
public enum Hold {
    NONE,
    /**
     * The application is temporarily stopped, for example for a restart, and its member will resume it without being
     * asked. Requests wait if there is no other endpoint.
     */
    PAUSED,
    /** Like {@link #PAUSED}, but the member starts the application only when it is told that requests are waiting. */
    SLEEPING,
    /** The member failed to start the application and is not retrying for now. Requests do not wait. */
    START_FAILED;

    /** Whether requests may wait for the endpoint. */
    public boolean isWorthWaiting() {
        return this == PAUSED || this == SLEEPING;
    }
}
