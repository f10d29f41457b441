/**
 * Joins a cluster as the configuration says, and follows the address of this host. Both roles use it, and so does a
 * load balancer that joins its parents.
 */
@NullMarked
package io.scrimplb.app.core.cluster;

import org.jspecify.annotations.NullMarked;
