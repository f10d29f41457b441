/**
 * Finds this machine's addresses, for publishing as a seed and for binding the cluster port. Results are not cached,
 * because a network may come up late or change.
 */
@NullMarked
package io.scrimplb.seed.address;

import org.jspecify.annotations.NullMarked;
