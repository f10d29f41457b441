/**
 * Decides where requests are routed. The registry, the control loop and most of their inputs are in subpackages. This
 * package contains supporting services, such as those that manage static backends and preserve routing state across
 * restarts.
 */
@NullMarked
package io.scrimplb.app.routing;

import org.jspecify.annotations.NullMarked;
