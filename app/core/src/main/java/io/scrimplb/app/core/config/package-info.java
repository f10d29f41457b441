/**
 * The configuration of Scrimp LB.
 *
 * <p>To add a key, edit two files:
 * <ol>
 *   <li>The record that holds its value, such as {@link LoadBalancerConfig}.
 *   <li>The schema beside it, such as {@code LoadBalancerSchema}: declare the key with its type, default and help text, add
 *       it to the list of its object, and read it in {@code toConfig}.
 * </ol>
 *
 * <p>Command line, environment variable, {@code config show} and error messages then know the key. {@code ConfigReferenceTest}
 * with {@code -Dscrimp.write-pages} writes {@code docs/reference/configuration.md}. Rules that concern several keys are in
 * {@code ConfigChecks}; {@code ConfigWarnings} warns about valid but doubtful values.
 *
 * <p>{@link ConfigLoader} loads the configuration. {@link ApplicationDirectoryWatcher} watches the directory with the
 * application files of a backend. The package {@code schema} reads and converts files; it knows none of these keys.
 */
@NullMarked
package io.scrimplb.app.core.config;

import org.jspecify.annotations.NullMarked;
