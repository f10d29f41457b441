/** The status, problems and events that a process reports about itself. */
@NullMarked
package io.scrimplb.app.routing.status;

import org.jspecify.annotations.NullMarked;
