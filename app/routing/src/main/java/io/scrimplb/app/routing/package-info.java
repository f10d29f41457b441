/**
 * Decides where requests are routed. The registry, the control loop and their inputs are in subpackages. The classes in
 * this package deal with backends that are not currently announced by a cluster member.
 */
@NullMarked
package io.scrimplb.app.routing;

import org.jspecify.annotations.NullMarked;
