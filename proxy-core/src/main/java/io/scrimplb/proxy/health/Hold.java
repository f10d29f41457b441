package io.scrimplb.proxy.health;

/**
 * Says whether an endpoint's application has been stopped on purpose, for example for a deploy or because it was idle.
 * The cluster member that runs the application sets a hold when it stops the application, or just before. An endpoint
 * on hold receives no requests or health checks, and does not count as failed.
 */
public enum Hold {
    NONE,
    /**
     * The application is temporarily stopped, for example for a restart, and its member will resume it without being
     * asked. Requests wait if there is no other endpoint.
     */
    PAUSED,
    /**
     * The application is stopped until it is needed. Requests wait as for {@link #PAUSED}, but the proxy must ask the
     * endpoint's cluster member to start the application.
     */
    SLEEPING,
    /** The member failed to start the application and is not retrying for now. Requests do not wait. */
    START_FAILED;

    /** Whether requests may wait for the endpoint. */
    public boolean isWorthWaiting() {
        return this == PAUSED || this == SLEEPING;
    }
}
