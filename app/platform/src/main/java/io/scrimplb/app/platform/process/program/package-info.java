/**
 * Runs external programs, such as hook scripts. Each program has a time limit and does not inherit this process's
 * secrets.
 */
@NullMarked
package io.scrimplb.app.platform.process.program;

import org.jspecify.annotations.NullMarked;
