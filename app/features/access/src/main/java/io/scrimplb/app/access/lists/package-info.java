/**
 * Loads the files and resolves the host names in {@code allow} and {@code deny} filters.
 *
 * <p>Only the names travel through the cluster. Each load balancer loads a list once, however many applications use it,
 * and keeps the last good contents if an update fails. Who may name a file is decided earlier, by the configuration
 * schema and the planner.
 */
@NullMarked
package io.scrimplb.app.access.lists;

import org.jspecify.annotations.NullMarked;
