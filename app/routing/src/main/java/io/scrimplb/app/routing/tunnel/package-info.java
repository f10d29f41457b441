/**
 * Who has a tunnel, at which address its applications appear, and when the direct way is safe and works. The tunnels
 * themselves are in {@link io.scrimplb.proxy.tunnel}.
 */
@NullMarked
package io.scrimplb.app.routing.tunnel;

import org.jspecify.annotations.NullMarked;
