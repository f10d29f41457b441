/**
 * Stores the configuration that all load balancers of a cluster share, as small JSON documents with a revision history.
 * Start at {@link io.scrimplb.app.platform.store.ConfigStore}.
 *
 * <p>This package does not interpret the documents, and leaves validation to {@link
 * io.scrimplb.app.platform.store.ConfigurationRules}. The default store is in the package {@code embedded}, and the
 * PostgreSQL store is in the module {@code fleet}. Only the configured one is loaded.
 */
@NullMarked
package io.scrimplb.app.platform.store;

import org.jspecify.annotations.NullMarked;
