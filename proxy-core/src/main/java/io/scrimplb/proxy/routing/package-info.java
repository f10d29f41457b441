/**
 * Finds the upstream for a host and path. The routing tables are built once per configuration change. Lookups neither
 * lock nor allocate.
 */
@NullMarked
package io.scrimplb.proxy.routing;

import org.jspecify.annotations.NullMarked;
