/** Runs blocking file system calls on behalf of event loops. */
@NullMarked
package io.scrimplb.app.core.process.disk;

import org.jspecify.annotations.NullMarked;
