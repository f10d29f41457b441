/**
 * Joins a cluster and tracks changes to this host's address. Used by both backends and load balancers. A load balancer
 * also uses this package to join its parent cluster.
 */
@NullMarked
package io.scrimplb.app.platform.cluster;

import org.jspecify.annotations.NullMarked;
