/**
 * Serves the console, which is the web page at {@code /} on a load balancer's admin address.
 *
 * <p>The console consists of static files and has no build step. Its scripts get all data from the admin API, chiefly
 * {@link io.scrimplb.app.monitoring.api}.
 *
 * <p>To prevent cross-site scripting, the scripts insert data only as text, never as markup. The Content Security
 * Policy also forbids inline scripts and styles.
 */
@NullMarked
package io.scrimplb.app.monitoring.console;

import org.jspecify.annotations.NullMarked;
