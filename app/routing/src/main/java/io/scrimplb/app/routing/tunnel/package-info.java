/**
 * Tracks which backends have tunnels, assigns addresses to their applications, and decides when a direct connection is
 * safe and usable. The tunnels themselves are implemented in {@link io.scrimplb.proxy.tunnel}.
 */
@NullMarked
package io.scrimplb.app.routing.tunnel;

import org.jspecify.annotations.NullMarked;
