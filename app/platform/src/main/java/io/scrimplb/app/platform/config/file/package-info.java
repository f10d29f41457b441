/**
 * Reads and replaces the files that users edit, with limits on their size, their location and the time that a read
 * takes.
 */
@NullMarked
package io.scrimplb.app.platform.config.file;

import org.jspecify.annotations.NullMarked;
