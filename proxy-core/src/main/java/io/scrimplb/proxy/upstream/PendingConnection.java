package io.scrimplb.proxy.upstream;

/** An unfinished attempt to connect to an endpoint, on behalf of a request or TCP session. */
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
