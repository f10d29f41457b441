package io.scrimplb.proxy.upstream;

/** An unfinished attempt to connect to an endpoint, on behalf of a request or TCP session. */
public interface PendingConnection {
    /** Signals that the connection is no longer needed. */
    void abandon();

    /**
     * Signals that another endpoint connected first. By default, this attempt is abandoned. An implementation may
     * instead finish connecting, to learn whether the endpoint is reachable.
     */
    default void leave() {
        abandon();
    }
}
