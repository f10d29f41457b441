/**
 * The configuration that all load balancers of a cluster share: small documents, each with its history. {@link
 * io.scrimplb.app.core.store.ConfigStore} is the entry. The package does not know what the documents mean; {@link
 * io.scrimplb.app.core.store.ConfigurationRules} tells it whether they are valid. The default implementation is in
 * the package {@code embedded}, and the one for PostgreSQL is in the module {@code fleet}. Only the configured one is loaded.
 */
@NullMarked
package io.scrimplb.app.core.store;

import org.jspecify.annotations.NullMarked;
