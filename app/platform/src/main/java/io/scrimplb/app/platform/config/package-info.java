/**
 * Defines the core keys of the configuration. Feature modules add their own keys through {@link ConfigSection},
 * and {@link ConfigSchema} combines all keys.
 *
 * <p>To add a key:
 *
 * <ol>
 * <li>Add a component to a configuration record, such as {@link LoadBalancerConfig}.
 * <li>Declare the key in the matching schema, such as {@code LoadBalancerSchema}. Add it to the parent object's key
 * list, and read it in {@code toConfig}.
 * <li>Run {@code ConfigReferenceTest} with {@code -Dscrimp.write-pages} to regenerate the reference page.
 * </ol>
 *
 * <p>The key's environment variable and {@code config show} output then work automatically.
 *
 * <p>The entry point is {@link ConfigLoader}. {@link ConfigChecks} validates combinations of core keys, and {@link
 * ConfigWarnings} flags questionable values. {@link ApplicationDirectoryWatcher} watches the application files. Generic
 * parsing is in {@link io.scrimplb.app.model.schema}.
 */
@NullMarked
package io.scrimplb.app.platform.config;

import io.scrimplb.app.platform.config.application.ApplicationDirectoryWatcher;
import io.scrimplb.app.platform.config.load.ConfigLoader;
import org.jspecify.annotations.NullMarked;
