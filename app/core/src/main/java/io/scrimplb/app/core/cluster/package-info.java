/**
 * Joins the configured cluster and tracks changes to this host's address. This package is used by both roles, and by a
 * load balancer that joins the cluster of its parents.
 */
@NullMarked
package io.scrimplb.app.core.cluster;

import org.jspecify.annotations.NullMarked;
