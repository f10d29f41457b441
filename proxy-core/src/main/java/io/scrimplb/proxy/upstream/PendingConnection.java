package io.scrimplb.proxy.upstream;

/** An unfinished attempt to connect to an endpoint, on behalf of a request or TCP session. */
public interface PendingConnection {
    /** Signals that the connection is no longer needed. */
    void abandon();

    /**
     * Signals that this attempt has lost the race against a parallel attempt to another endpoint. By default it is
     * abandoned, but an implementation may let it finish to learn whether its endpoint is reachable.
     */
    default void leave() {
        abandon();
    }
}
