/** Runs blocking file system calls on behalf of event loops. */
@NullMarked
package io.scrimplb.app.platform.process.disk;

import org.jspecify.annotations.NullMarked;
