/**
 * What decides where requests go. This package has the backends that no member announces now; those below it have the
 * registry, the control loop and what feeds them.
 */
@NullMarked
package io.scrimplb.app.routing;

import org.jspecify.annotations.NullMarked;
