package io.scrimplb.proxy.upstream;

/** A connection to an endpoint that is being opened for an exchange or a TCP session. */
public interface PendingConnection {
    /** Signals that the connection is no longer needed. */
    void abandon();

    /**
     * Signals that another endpoint connected first. The attempt may continue in order to find out whether this
     * endpoint is reachable.
     */
    default void leave() {
        abandon();
    }
}
