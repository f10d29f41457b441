/**
 * The shared configuration in files of each load balancer, replicated through the cluster. {@link
 * io.scrimplb.app.core.store.embedded.EmbeddedStore} is the entry, and {@code SharedDocuments} the state machine.
 */
@NullMarked
package io.scrimplb.app.core.store.embedded;

import org.jspecify.annotations.NullMarked;
