package io.scrimplb.proxy.health;

/**
 * Indicates that an endpoint's application has been stopped on purpose, for example for a deploy. An endpoint on hold
 * receives no requests or health checks, and does not count as failed. The hold is set by the cluster member that runs
 * the application.
 */
public enum Hold {
    NONE,
    /**
     * The application is temporarily stopped, for example for a restart, and will resume automatically. Requests wait
     * if there is no other endpoint.
     */
    PAUSED,
    /**
     * The application is stopped until it is needed. The proxy must ask the endpoint's cluster member to start the
     * application. Meanwhile, requests wait if there is no other endpoint.
     */
    SLEEPING,
    /** The application failed to start, and no retry is under way. Requests do not wait for this endpoint. */
    START_FAILED;

    /** Whether requests may wait for the endpoint. */
    public boolean isWorthWaiting() {
        return this == PAUSED || this == SLEEPING;
    }
}
