/**
 * Decides where requests are routed. This package handles backends that no member is currently announcing. Its
 * subpackages contain the registry, the control loop and their inputs.
 */
@NullMarked
package io.scrimplb.app.routing;

import org.jspecify.annotations.NullMarked;
