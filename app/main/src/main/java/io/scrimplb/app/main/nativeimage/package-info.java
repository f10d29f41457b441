/**
 * Tells GraalVM Native Image how to build the native executable. A JVM never runs this package. The builder's options
 * are in {@code native-image.properties}, and the entry point is {@code NativeMain}.
 */
@NullMarked
package io.scrimplb.app.main.nativeimage;

import org.jspecify.annotations.NullMarked;
