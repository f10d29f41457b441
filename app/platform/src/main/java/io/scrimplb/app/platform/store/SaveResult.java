package io.scrimplb.app.platform.store;

import io.scrimplb.app.platform.peers.Replication;

/**
 * The result of saving a change.
 *
 * @param revision the new revision
 * @param replication tells which load balancers have stored the revision
 */
public record SaveResult(Revision revision, Replication replication) {}
