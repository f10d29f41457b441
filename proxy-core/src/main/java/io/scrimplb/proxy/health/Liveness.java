package io.scrimplb.proxy.health;

/**
 * Whether the application at an endpoint is still running.
 *
 * <p>When an application is down, the proxy moves its sticky sessions and may switch to another version. Both steps are
 * disruptive, so they require strong evidence. Weaker evidence only steers new requests away from the endpoint; see
 * {@link Standing}.
 */
public enum Liveness {
    /**
     * The application is considered to be running, although it may be busy, asleep or returning errors. It keeps its
     * sticky sessions.
     */
    RUNNING,
    /**
     * The endpoint's backend is leaving the cluster, so sticky sessions move elsewhere. The application does not count
     * as down, because only the Scrimp backend process may be restarting.
     */
    LEAVING,
    /** The application seems to be down, although a network fault could also be the cause. */
    DOWN,
    /** The application is down, as confirmed by its own machine or by an operator. */
    STOPPED;

    public boolean isDown() {
        return this == DOWN || this == STOPPED;
    }
}
