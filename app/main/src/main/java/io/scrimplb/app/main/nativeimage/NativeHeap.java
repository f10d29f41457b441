package io.scrimplb.app.main.nativeimage;

import io.scrimplb.app.platform.process.Worker;
import java.time.Duration;
import org.graalvm.nativeimage.c.function.CFunction;

/**
 * Returns the memory that the C library has freed to the operating system, as {@code -XX:TrimNativeHeapInterval} does
 * for the jar.
 *
 * <p>HTTP/3 depends on this. It notices a flood of fragments when resident memory reaches a new peak, so without
 * trimming, each wave of a flood would be stopped a little later than the one before.
 */
final class NativeHeap {
    private static final Duration TRIM_INTERVAL = Duration.ofSeconds(5);

    private NativeHeap() {}

    static void startTrimming() {
        var unused = Worker.named("memory").repeat(TRIM_INTERVAL, () -> trim(0));
    }

    /** Requires glibc. Returns 1 if any memory was released. */
    @CFunction("malloc_trim")
    private static native int trim(long keptBytes);
}
