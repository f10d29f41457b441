package io.scrimplb.app.core.process.jvm;

import com.sun.management.OperatingSystemMXBean;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.transport.MemoryBudget;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/**
 * Divides the memory of a process. The JVM itself, its code and the program's classes take a fixed part. Of the rest, a
 * quarter is for buffers outside the heap, and three quarters are the heap. The documentation has the same table
 * ({@code operations.md}, 'Memory').
 *
 * @param heapBytes limit of the heap
 * @param bufferBytes limit of buffers outside the heap
 * @param youngBytes part of the heap for new objects; 0 for a fifth. All of it is in use soon, even if little happens
 * @param optimizing whether the JVM may use its optimizing compiler
 */
public record MemoryPlan(long heapBytes, long bufferBytes, long youngBytes, boolean optimizing) {
    private static final long MB = 1L << 20;

    /** Not more by itself: an idle process on a large machine needs no more than one on a small machine. */
    private static final long MOST_AUTOMATIC = 1024 * MB;

    private static final long LEAST_AUTOMATIC = 128 * MB;

    /** From here on, the optimizing compiler is worth its memory. */
    private static final long OPTIMIZING_FROM = 256 * MB;

    /** What that compiler, its profiles and its code take under load. */
    private static final long OPTIMIZING_BYTES = 16 * MB;

    /** Without the optimizing compiler, the quick one inlines more than it does as a first stage. */
    private static final List<String> QUICK = List.of(
            "-XX:TieredStopAtLevel=1",
            "-XX:C1InlineStackLimit=15",
            "-XX:C1MaxInlineSize=50",
            "-XX:C1MaxTrivialSize=12");

    /**
     * Keeps compiled code at 14 MB. In time every method is called often enough to be compiled, and Java up to 19 drops unused code only
     * when its cache is nearly full. Here it begins when 40 % are free, so that the cache never fills. Later versions drop such code by
     * themselves, and each time need a full collection for it.
     */
    private static final List<String> SWEEPING =
            List.of("-XX:ReservedCodeCacheSize=24m", "-XX:StartAggressiveSweepingAt=40");

    private static final int LAST_JAVA_WITH_SWEEPER = 19;

    /**
     * Keeps each compilation of the optimizing compiler small. Forwarding consists of many short methods without long loops. With the JVM's
     * own settings they are compiled again and again as parts of their callers, which takes four times as long and three times the memory.
     * Until then they run in their slowest compiled form, and after each new kind of traffic again.
     */
    private static final List<String> OPTIMIZING = List.of(
            "-XX:TieredStopAtLevel=4",
            "-XX:CICompilerCount=2",
            "-XX:MaxInlineLevel=7",
            "-XX:FreqInlineSize=120",
            "-XX:InlineSmallCode=1000",
            "-XX:LoopUnrollLimit=0",
            "-XX:LoopOptsCount=5",
            "-XX:-DoEscapeAnalysis",
            "-XX:MaxNodeLimit=25000",
            "-XX:NodeLimitFudgeFactor=1000");

    /** What the native library of QUIC and the classes of HTTP/3 have resident. */
    private static final long HTTP3_BYTES = 8 * MB;

    /** What an idle process of a role has resident besides heap and buffers, and the smallest heap that it runs in. */
    private record Baseline(long fixed, long leastHeap, long leastBuffers, long young) {
        static Baseline of(Role role) {
            return switch (role) {
                case LOAD_BALANCER -> new Baseline(72 * MB, 24 * MB, 8 * MB, 0);
                // Only a backend with a tunnel uses more than half of this heap, or any buffers to speak of.
                case BACKEND -> new Baseline(60 * MB, 32 * MB, 32 * MB, 2 * MB);
            };
        }
    }

    /**
     * Makes a plan. A limit that is too small for the role gives the smallest process that works.
     *
     * @param limitBytes memory for the whole process; empty to choose it by the machine
     * @param machineBytes memory of the machine or container
     */
    public static MemoryPlan of(Role role, OptionalLong limitBytes, long machineBytes) {
        long limit = limitBytes.orElseGet(() -> automatic(role, machineBytes));
        Baseline needs = Baseline.of(role);
        boolean optimizing = limit >= OPTIMIZING_FROM;
        long rest = Math.max(0, limit - needs.fixed() - (optimizing ? OPTIMIZING_BYTES : 0));
        long buffers = wholeMegabytes(Math.max(needs.leastBuffers(), rest / 4));
        long heap = wholeMegabytes(Math.max(needs.leastHeap(), rest - buffers));
        return new MemoryPlan(heap, buffers, needs.young(), optimizing);
    }

    /** As {@link #of}, for the machine or container that this process runs in. */
    public static MemoryPlan ofThisMachine(Role role, OptionalLong limitBytes) {
        OperatingSystemMXBean machine = (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
        return of(role, limitBytes, machine.getTotalMemorySize());
    }

    /** The plan for a load balancer that also serves HTTP/3 within the same limit. */
    public MemoryPlan withHttp3() {
        Baseline needs = Baseline.of(Role.LOAD_BALANCER);
        long buffers = Math.max(needs.leastBuffers(), bufferBytes - HTTP3_BYTES / 4);
        long heap = Math.max(needs.leastHeap(), heapBytes + bufferBytes - HTTP3_BYTES - buffers);
        return new MemoryPlan(heap, buffers, youngBytes, optimizing);
    }

    /** The heap of this process that announced applications may take, with all that they cause: a third of what is free when it is idle. */
    public static long applicationHeapBytes() {
        return MemoryBudget.usableHeap(Runtime.getRuntime().maxMemory()) / 2;
    }

    /** A backend needs the same everywhere. A load balancer gets a quarter, but no less than half of a small machine. */
    private static long automatic(Role role, long machineBytes) {
        if (role == Role.BACKEND) {
            return 0;
        }
        long least = Math.min(LEAST_AUTOMATIC, machineBytes / 2);
        return Math.min(MOST_AUTOMATIC, Math.max(least, machineBytes / 4));
    }

    private static long wholeMegabytes(long bytes) {
        return bytes / MB * MB;
    }

    /** Options for the JVM. Java 17 to 25 know them, or ignore those that are too new. */
    public List<String> options() {
        List<String> options = new ArrayList<>(List.of(
                "-XX:+IgnoreUnrecognizedVMOptions",
                "-XX:+UseSerialGC",
                "-Xms6m",
                "-Xmx" + heapBytes / MB + "m",
                // The heap grows in smaller steps. The part for new objects grows with it, and is all in use soon.
                "-XX:MinHeapFreeRatio=20",
                "-XX:NewRatio=4",
                // A full collection leaves no garbage in place.
                "-XX:MarkSweepDeadRatio=0",
                "-Xss256k",
                "-XX:MaxDirectMemorySize=" + bufferBytes / MB + "m",
                "-XX:TrimNativeHeapInterval=5000",
                // Without these, two threads of an idle JVM wake five times a second.
                "-XX:+UnlockDiagnosticVMOptions",
                "-XX:AsyncDeflationInterval=10000",
                "-XX:GuaranteedSafepointInterval=10000",
                // Java 17 would generate and load a class for each constructor that reflection has called 15 times.
                "-Dsun.reflect.inflationThreshold=" + Integer.MAX_VALUE,
                "-XX:-UsePerfData"));
        options.addAll(optimizing ? OPTIMIZING : QUICK);
        if (!optimizing && Runtime.version().feature() <= LAST_JAVA_WITH_SWEEPER) {
            options.addAll(SWEEPING);
        }
        if (youngBytes > 0) {
            options.add("-Xmn" + youngBytes / MB + "m");
        }
        return options;
    }
}
