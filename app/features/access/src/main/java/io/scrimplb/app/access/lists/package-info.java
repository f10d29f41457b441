/**
 * Loads the files and resolves the host names in {@code allow} and {@code deny} filters.
 *
 * <p>Each load balancer loads a list once, however many applications use it, and keeps the last good contents if an
 * update fails. If it lacks a file, it copies the networks from another load balancer. Who may name a file is decided
 * earlier, by the configuration schema and the planner.
 */
@NullMarked
package io.scrimplb.app.access.lists;

import org.jspecify.annotations.NullMarked;
