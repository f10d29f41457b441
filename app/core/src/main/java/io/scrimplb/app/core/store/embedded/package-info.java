/**
 * Stores the shared configuration in files on each load balancer and replicates it through the cluster. {@link
 * io.scrimplb.app.core.store.embedded.EmbeddedStore} is the entry point.
 */
@NullMarked
package io.scrimplb.app.core.store.embedded;

import org.jspecify.annotations.NullMarked;
