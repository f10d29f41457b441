package io.scrimplb.app.platform.peers;

/** Whether a {@link ReplicatedTable} has fetched a peer's entries since the peer joined the cluster. */
public enum PeerState {
    /** The first attempt to fetch the peer's entries is still in progress. */
    FETCHING,
    /** All entries of the peer have been fetched at least once. */
    FETCHED,
    /**
     * Every attempt to fetch the peer's entries has failed. Either the peer is hanging, or it is not configured to use
     * this table.
     */
    SILENT
}
