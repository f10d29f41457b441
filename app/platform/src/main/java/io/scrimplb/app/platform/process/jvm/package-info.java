/**
 * Reduces the JVM's memory use and startup time. This package chooses JVM options before a process starts, and tunes a
 * JVM that was started without options.
 */
@NullMarked
package io.scrimplb.app.platform.process.jvm;

import org.jspecify.annotations.NullMarked;
