/** Terminates a process that is stuck or out of memory, so that it can be restarted. */
@NullMarked
package io.scrimplb.app.platform.process.watchdog;

import org.jspecify.annotations.NullMarked;
