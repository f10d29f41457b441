/**
 * Files that persist across restarts. They are replaced atomically, readable only by their owner, and written by one
 * process at a time.
 */
@NullMarked
package io.scrimplb.app.platform.process.state;

import org.jspecify.annotations.NullMarked;
