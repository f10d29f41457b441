package io.scrimplb.app.platform.process.jvm;

import com.sun.management.OperatingSystemMXBean;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.transport.loop.MemoryBudget;
import java.io.BufferedReader;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;

/**
 * Divides up a process's memory. The JVM and the loaded classes take a fixed amount. Of the rest, 75% goes to the heap
 * and 25% to off-heap buffers. See also the "Memory" section of {@code operations.md}.
 *
 * @param heapBytes the maximum heap size
 * @param bufferBytes the maximum size of off-heap buffers
 * @param youngBytes the size of the young generation, or 0 for a fifth of the heap. All of it becomes resident, even
 *     under light load
 * @param optimizing whether the JVM may use its optimizing compiler
 * @param socketBytes the budget for the socket buffers of stalled transfers, or 0 outside a container
 * @param reserveBytes the part of the heap that routing data may use, but connections may not
 */
public record MemoryPlan(
        long heapBytes, long bufferBytes, long youngBytes, boolean optimizing, long socketBytes, long reserveBytes) {
    private static final long MB = 1L << 20;

    /** The upper bound on the default memory limit outside a container. */
    private static final long MOST_AUTOMATIC = 1024 * MB;

    /** The default memory limit on a machine that is too small for the optimizing compiler. */
    private static final long SMALL_AUTOMATIC = 128 * MB;

    /** The smallest memory limit at which the optimizing compiler is worth its cost. */
    private static final long OPTIMIZING_FROM = 192 * MB;

    /** Memory used under load by the optimizing compiler, its profiles and its code. */
    private static final long OPTIMIZING_BYTES = 16 * MB;

    /**
     * The optimizing compiler's memory is deducted only from the part of a limit that exceeds this size, so that raising
     * the limit never shrinks the heap. With a smaller limit, the part of the heap that does not fit beside the compiler
     * and full buffers becomes the {@linkplain #reserveBytes reserve}, which a flood cannot fill.
     */
    private static final long COMPILER_DEDUCTED_FROM = 256 * MB;

    /** This much heap is never part of the reserve. It fits into {@link #OPTIMIZING_FROM} even under floods. */
    private static final long UNRESERVED_HEAP_BYTES = 72 * MB;

    /** The JVM fills even the reserve with garbage during a flood, so a larger one would exceed the limit. */
    private static final long MOST_RESERVE_BYTES = 8 * MB;

    /** Options that restrict the JVM to the C1 compiler and make C1 inline more than usual. */
    private static final List<String> QUICK = List.of(
            "-XX:TieredStopAtLevel=1",
            "-XX:C1InlineStackLimit=15",
            "-XX:C1MaxInlineSize=50",
            "-XX:C1MaxTrivialSize=12");

    /**
     * JVM options that make Java 19 and earlier discard unused compiled code sooner. Later versions do not need them.
     *
     * <p>By default, the older JVMs wait until the code cache is nearly full. These options set a 24 MB cache and start
     * discarding when only 40% of it is free, that is, at about 14 MB of code.
     */
    private static final List<String> SWEEPING =
            List.of("-XX:ReservedCodeCacheSize=24m", "-XX:StartAggressiveSweepingAt=40");

    /**
     * Bounds the compiled code of a small process that uses both compilers, on Java 19 and earlier. With the default of
     * 240 MB, even code that runs once per deploy is eventually compiled and kept. The JVM raises its compile
     * thresholds steeply once the cache is half full, so with this size such code stays interpreted.
     */
    private static final String OPTIMIZING_CODE_CACHE = "-XX:ReservedCodeCacheSize=40m";

    /** A process with this much heap can afford the default code cache. */
    private static final long LARGE_HEAP_BYTES = 256 * MB;

    private static final int LAST_JAVA_WITH_SWEEPER = 19;

    /**
     * Options that speed up the optimizing compiler (C2), mainly by limiting inlining. Compiling becomes four times
     * faster and needs a third of the memory. This matters because each new kind of traffic is slow until its code is
     * compiled.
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
            "-XX:NodeLimitFudgeFactor=1000",
            // The largest compilations after a start are the JDK's elliptic curve arithmetic and one method of its
            // generator of lambda classes. Each would take about 10 MB for several seconds.
            "-XX:CompileCommand=quiet",
            "-XX:CompileCommand=dontinline,sun.security.util.math.*::*",
            "-XX:CompileCommand=exclude,jdk.internal.org.objectweb.asm.Frame::execute");

    /** The minimum for buffers outside the small mode. It holds the windows of a few fast transfers on long lines. */
    private static final long LONG_LINE_BUFFER_BYTES = 40 * MB;

    /** The smallest socket budget. It holds 64 stalled downloads. */
    private static final long MIN_SOCKET_BYTES = 12 * MB;

    /** The heap that stays free beside the most applications, to read an announcement and to plan. */
    private static final long PLANNING_BYTES = 2 * MB;

    /** A definition takes about 1 kB, so those that are kept take a fifth of the limit for applications. */
    private static final long LIMIT_BYTES_PER_DEFINITION = 4_600;

    /** Even the smallest load balancer reads a machine with 1,000 application files, and some small ones. */
    private static final long LEAST_DEFINITIONS = 1_200;

    /** Resident memory of the native QUIC library and the HTTP/3 classes. */
    private static final long HTTP3_BYTES = 8 * MB;

    /**
     * The minimum memory needs of a load balancer or backend.
     *
     * @param fixed the resident size of an idle process, excluding heap and buffers
     */
    private record Baseline(long fixed, long leastHeap, long leastBuffers, long young) {
        static Baseline of(Role role) {
            return switch (role) {
                case LOAD_BALANCER -> new Baseline(72 * MB, 24 * MB, 8 * MB, 0);
                // These sizes cover the worst case, in which all traffic passes through the backend's tunnel. Without a
                // tunnel, a backend needs much less.
                case BACKEND -> new Baseline(60 * MB, 32 * MB, 32 * MB, 2 * MB);
            };
        }

        /** Returns the size of the smallest process, which is also enough for one that has just started. */
        long total() {
            return fixed + leastHeap + leastBuffers;
        }
    }

    /**
     * Creates a plan. If the limit is too small for the role, the result is the smallest plan that works.
     *
     * @param limitBytes the memory for the whole process, or empty to derive it from the machine's size
     * @param machineBytes the memory of the machine
     */
    public static MemoryPlan of(Role role, OptionalLong limitBytes, long machineBytes) {
        long limit = limitBytes.orElseGet(() -> automatic(role, machineBytes));
        boolean optimizing = limit >= OPTIMIZING_FROM;
        Baseline needs = Baseline.of(role);
        long compiler = Math.min(OPTIMIZING_BYTES, Math.max(0, limit - COMPILER_DEDUCTED_FROM));
        long rest = wholeMegabytes(Math.max(0, limit - needs.fixed() - compiler));
        long bufferShare = wholeMegabytes(Math.max(needs.leastBuffers(), rest / 4));
        long heap = Math.max(needs.leastHeap(), rest - bufferShare);
        long besideCompiler = wholeMegabytes(limit) - needs.fixed() - OPTIMIZING_BYTES;
        long largeBuffers = wholeMegabytes(Math.max(LONG_LINE_BUFFER_BYTES, besideCompiler / 4));
        long unreserved = Math.min(heap, Math.max(UNRESERVED_HEAP_BYTES, besideCompiler - largeBuffers));
        long reserve = Math.min(MOST_RESERVE_BYTES, heap - unreserved);
        return new MemoryPlan(
                unreserved + reserve, optimizing ? largeBuffers : bufferShare, needs.young(), optimizing, 0, reserve);
    }

    /** Creates a plan based on the memory of the machine or container in which this process runs. */
    public static MemoryPlan ofThisMachine(Role role, OptionalLong limitBytes) {
        OperatingSystemMXBean machine = (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
        return ofSystem(role, limitBytes, machine.getTotalMemorySize(), Path.of("/"));
    }

    /**
     * Creates a plan for the system whose file system begins at {@code root}.
     *
     * <p>Where systemd runs, a memory control group is not reserved for one process. The limit of a service must hold
     * two load balancers during a reload, and that of a slice or a system container also covers other programs. The
     * default is therefore the same as on a machine of that size.
     */
    static MemoryPlan ofSystem(Role role, OptionalLong limitBytes, long availableBytes, Path root) {
        if (!isContainerLimit(availableBytes, root.resolve("proc/meminfo"))) {
            return of(role, limitBytes, availableBytes);
        }
        if (role == Role.LOAD_BALANCER
                && limitBytes.isEmpty()
                && Files.isDirectory(root.resolve("run/systemd/system"))) {
            long spare = availableBytes
                    - automatic(role, availableBytes)
                    - Baseline.of(role).total();
            return of(role, limitBytes, availableBytes).withSockets(socketBudget(spare));
        }
        return ofContainer(role, limitBytes, availableBytes);
    }

    /**
     * Creates a plan for a process in a memory control group. A load balancer takes at most three quarters of the
     * group's limit, even if its configured limit is higher. The rest is left for sockets, which the kernel charges to
     * the same group.
     */
    public static MemoryPlan ofContainer(Role role, OptionalLong limitBytes, long containerBytes) {
        if (role == Role.BACKEND) {
            return of(role, limitBytes, containerBytes);
        }
        long most = containerBytes / 4 * 3;
        long limit = Math.max(Baseline.of(role).total(), Math.min(most, limitBytes.orElse(most)));
        return of(role, OptionalLong.of(limit), containerBytes).withSockets(socketBudget(containerBytes - limit));
    }

    /**
     * Returns the socket budget that fits into the spare memory of a control group. The budget counts only stalled
     * transfers, so a third of the spare memory is kept for data in transit and for the kernel's overhead.
     */
    private static long socketBudget(long spareBytes) {
        return Math.max(MIN_SOCKET_BYTES, wholeMegabytes(spareBytes * 2 / 3));
    }

    private MemoryPlan withSockets(long bytes) {
        return new MemoryPlan(heapBytes, bufferBytes, youngBytes, optimizing, bytes, reserveBytes);
    }

    /**
     * Returns whether a container limits the JVM to less memory than {@code meminfo} reports. This is false on an LXC
     * or OpenVZ server, where {@code meminfo} already reflects the limit.
     */
    static boolean isContainerLimit(long availableBytes, Path meminfo) {
        try (BufferedReader lines = Files.newBufferedReader(meminfo)) {
            String total = Objects.requireNonNullElse(lines.readLine(), "");
            long kilobytes = Long.parseLong(
                    total.replace("MemTotal:", "").replace("kB", "").strip());
            return availableBytes + MB < kilobytes * 1024;
        } catch (IOException | NumberFormatException e) {
            return false;
        }
    }

    /** Returns a plan that leaves room for HTTP/3 within the same total limit. */
    public MemoryPlan withHttp3() {
        Baseline needs = Baseline.of(Role.LOAD_BALANCER);
        long buffers = Math.max(needs.leastBuffers(), bufferBytes - HTTP3_BYTES / 4);
        long heap = Math.max(needs.leastHeap(), heapBytes + bufferBytes - HTTP3_BYTES - buffers);
        return new MemoryPlan(heap, buffers, youngBytes, optimizing, socketBytes, reserveBytes);
    }

    /**
     * Returns the heap budget for application definitions and their routing state. The budget is a third of an idle
     * process's free heap.
     */
    public static long applicationHeapBytes() {
        return MemoryBudget.usableHeap(Runtime.getRuntime().maxMemory()) / 2;
    }

    /**
     * Returns the heap that the served applications may need by the planner's estimate. It is more than their {@linkplain
     * #applicationHeapBytes budget}, because it would be wrong to refuse a site for a flood that may never come.
     */
    public static long applicationLimitBytes() {
        long usable = MemoryBudget.usableHeap(Runtime.getRuntime().maxMemory());
        return Math.max(usable / 2, usable - PLANNING_BYTES);
    }

    /** Returns how many definitions of other machines this process may keep, whether or not they are served. */
    public static long maxDefinitions() {
        return Math.max(LEAST_DEFINITIONS, applicationLimitBytes() / LIMIT_BYTES_PER_DEFINITION);
    }

    /**
     * Returns the default memory limit. A backend always gets the minimum. A load balancer gets a quarter of the
     * machine's memory, but at most 1 GB. On a small machine, it may get up to half.
     */
    private static long automatic(Role role, long machineBytes) {
        if (role == Role.BACKEND) {
            return 0;
        }
        long half = machineBytes / 2;
        long least = half >= OPTIMIZING_FROM ? OPTIMIZING_FROM : Math.min(SMALL_AUTOMATIC, half);
        return Math.min(MOST_AUTOMATIC, Math.max(least, machineBytes / 4));
    }

    private static long wholeMegabytes(long bytes) {
        return bytes / MB * MB;
    }

    /** Returns the JVM options for this plan. They work on Java 17 to 25; unknown options are ignored. */
    public List<String> options() {
        List<String> options = new ArrayList<>(List.of(
                "-XX:+IgnoreUnrecognizedVMOptions",
                "-XX:+UseSerialGC",
                // A smaller initial heap would cost a load balancer several full collections during startup.
                youngBytes > 0 ? "-Xms6m" : "-Xms16m",
                "-Xmx" + heapBytes / MB + "m",
                // Grow the heap in small steps. Spare heap is not free: the young generation grows with the heap, and
                // soon touches all its pages.
                "-XX:MinHeapFreeRatio=20",
                "-XX:NewRatio=4",
                // Make a full collection compact the whole heap. By default it may leave some dead objects in place.
                "-XX:MarkSweepDeadRatio=0",
                "-Xss256k",
                "-XX:MaxDirectMemorySize=" + bufferBytes / MB + "m",
                "-XX:TrimNativeHeapInterval=5000",
                // Run the JVM's housekeeping less often. By default it wakes an idle process five times a second.
                "-XX:+UnlockDiagnosticVMOptions",
                "-XX:AsyncDeflationInterval=10000",
                "-XX:GuaranteedSafepointInterval=10000",
                // After 15 reflective calls to a constructor or method, Java 17 generates a class to speed up further
                // calls. Turn that off to save memory.
                "-Dsun.reflect.inflationThreshold=" + Integer.MAX_VALUE,
                // Without this, Netty avoids Unsafe on Java 25, and then creates six times as much garbage for a
                // request.
                "-Dsun.misc.unsafe.memory.access=allow",
                "-XX:-UsePerfData"));
        options.addAll(optimizing ? OPTIMIZING : QUICK);
        if (heapBytes < LARGE_HEAP_BYTES && Runtime.version().feature() <= LAST_JAVA_WITH_SWEEPER) {
            options.addAll(optimizing ? List.of(OPTIMIZING_CODE_CACHE) : SWEEPING);
        }
        if (socketBytes > 0) {
            options.add("-D" + MemoryBudget.SOCKET_BYTES_PROPERTY + "=" + socketBytes);
        }
        if (reserveBytes > 0) {
            options.add("-D" + MemoryBudget.HEAP_RESERVE_PROPERTY + "=" + reserveBytes);
        }
        if (youngBytes > 0) {
            options.add("-Xmn" + youngBytes / MB + "m");
        }
        return options;
    }
}
