package io.scrimplb.app.core.peers;

/** How far a {@link ReplicatedTable} has got with one peer since that peer joined the cluster. */
public enum PeerState {
    /** The first comparison has not ended yet. */
    FETCHING,
    /** All entries of the peer have been fetched at least once. */
    FETCHED,
    /** No comparison has succeeded. The peer hangs, or its configuration does not include the table. */
    SILENT
}
