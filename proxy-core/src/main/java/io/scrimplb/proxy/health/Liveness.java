package io.scrimplb.proxy.health;

/**
 * Whether the application at an endpoint is still running. Ending sessions or switching to another version needs stronger evidence than
 * sending a new request elsewhere, so an endpoint with a bad {@link Standing} may still count as running.
 */
public enum Liveness {
    /** It keeps its sessions. This includes an application that is merely busy, asleep or responding with errors. */
    RUNNING,
    /** Its member is about to leave, which ends its sessions. The application may keep running while the member restarts. */
    LEAVING,
    /** It is down as seen from this proxy. The cause may be the network in between. */
    DOWN,
    /** It is down, and its own machine or an operator has confirmed that. */
    STOPPED;

    public boolean isDown() {
        return this == DOWN || this == STOPPED;
    }
}
