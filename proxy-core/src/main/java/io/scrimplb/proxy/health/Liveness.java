package io.scrimplb.proxy.health;

/**
 * Whether the application at an endpoint is still running. This state decides when to move sticky sessions or switch to
 * another version. Those steps need stronger evidence than merely sending new requests elsewhere. An endpoint can
 * therefore count as running even while new requests avoid it (see {@link Standing}).
 */
public enum Liveness {
    /**
     * The application is running and keeps its sticky sessions. This includes an application that is merely busy,
     * asleep or responding with errors.
     */
    RUNNING,
    /**
     * The endpoint's member is about to leave the cluster, so sticky sessions move to other endpoints. The application
     * does not count as down, because it may keep running while the member restarts.
     */
    LEAVING,
    /** The application appears down to this proxy, but the cause may be the network in between. */
    DOWN,
    /** The application is down, as confirmed by its own machine or by an operator. */
    STOPPED;

    public boolean isDown() {
        return this == DOWN || this == STOPPED;
    }
}
