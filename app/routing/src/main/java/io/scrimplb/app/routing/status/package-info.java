/** What a process reports about itself: the status, its problems as JSON, and events. */
@NullMarked
package io.scrimplb.app.routing.status;

import org.jspecify.annotations.NullMarked;
