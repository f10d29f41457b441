package io.scrimplb.app.core.store;

import io.scrimplb.app.core.peers.Replication;

/**
 * A change that was accepted.
 *
 * @param revision the new revision
 * @param replication which load balancers have it
 */
public record SaveResult(Revision revision, Replication replication) {}
