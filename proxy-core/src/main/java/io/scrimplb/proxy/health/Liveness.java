package io.scrimplb.proxy.health;

/**
 * Whether the application at an endpoint is still running.
 *
 * <p>An application is declared down only on strong evidence, because the consequences are disruptive: the proxy moves
 * sticky sessions to other endpoints, and may switch to another version of the application. Whether an endpoint gets
 * new requests is decided separately and on weaker evidence; see {@link Standing}.
 */
public enum Liveness {
    /**
     * The application is considered to be running, although it may be busy, asleep or returning errors. It keeps its
     * sticky sessions.
     */
    RUNNING,
    /**
     * The Scrimp backend process that announced the endpoint is leaving the cluster, so sticky sessions move elsewhere.
     * The application does not count as down, because it may keep running while that process restarts. A
     * container that has not passed its own health check is treated alike.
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
