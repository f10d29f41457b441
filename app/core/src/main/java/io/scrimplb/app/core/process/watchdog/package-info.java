/** Ends a process that no longer serves anybody. */
@NullMarked
package io.scrimplb.app.core.process.watchdog;

import org.jspecify.annotations.NullMarked;
