/**
 * Stores the shared configuration in files on each load balancer and replicates it through the cluster. {@link
 * io.scrimplb.app.platform.store.embedded.EmbeddedStore} is the entry point.
 */
@NullMarked
package io.scrimplb.app.platform.store.embedded;

import org.jspecify.annotations.NullMarked;
