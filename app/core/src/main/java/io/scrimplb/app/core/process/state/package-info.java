/**
 * Files that are kept over restarts: never half written, readable by their owner only, and written by one process at a
 * time.
 */
@NullMarked
package io.scrimplb.app.core.process.state;

import org.jspecify.annotations.NullMarked;
