/**
 * Tracks endpoint health based on request outcomes and health checks. This package does no I/O, and callers supply the
 * time. Start with {@link io.scrimplb.proxy.health.EndpointHealth}.
 */
@NullMarked
package io.scrimplb.proxy.health;

import org.jspecify.annotations.NullMarked;
