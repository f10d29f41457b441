/**
 * Keeps the JVM of a process small and makes it start quickly: chooses its options before it starts, and saves memory in
 * one that was started without options.
 */
@NullMarked
package io.scrimplb.app.core.process.jvm;

import org.jspecify.annotations.NullMarked;
