/**
 * The configuration of Scrimp LB: the loader, and the keys that belong to no feature module.
 *
 * <p>A feature module declares its own keys in a {@link ConfigSection}, and {@link ConfigSchema} joins them with those of this package.
 * To add a key, here or in a section, edit two files:
 * <ol>
 *   <li>The record that holds its value, such as {@link LoadBalancerConfig}.
 *   <li>The schema beside it, such as {@code LoadBalancerSchema}: declare the key with its type, default and help text, add
 *       it to the list of its object, and read it in {@code toConfig}.
 * </ol>
 *
 * <p>The environment variables, {@code config show} and error messages then know the key. {@code ConfigReferenceTest}
 * with {@code -Dscrimp.write-pages} writes {@code docs/reference/configuration.md}. Rules that concern several common keys are in
 * {@link ConfigChecks}, and {@link ConfigWarnings} warns about valid but doubtful values. A section does both for its own keys.
 *
 * <p>{@link ConfigLoader} loads the configuration. {@link ApplicationDirectoryWatcher} watches the directory with the
 * application files. The package {@link io.scrimplb.app.model.schema} reads and converts files; it knows none of these keys.
 */
@NullMarked
package io.scrimplb.app.core.config;

import org.jspecify.annotations.NullMarked;
