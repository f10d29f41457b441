package io.scrimplb.app.platform.process.jvm;

import com.sun.management.HotSpotDiagnosticMXBean;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.membership.Role;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import javax.management.JMException;
import javax.management.ObjectName;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reduces the memory use of a JVM that was started without tuning options, as with plain {@code java -jar}. This class
 * returns freed memory to the operating system and can disable the optimizing JIT compiler. It uses HotSpot's
 * diagnostic commands, so it has no effect on a JVM without them. It cannot lower the maximum heap size, which is fixed
 * when the JVM starts.
 */
public final class MemorySaver {
    private static final Logger log = LoggerFactory.getLogger(MemorySaver.class);

    /**
     * Interval for trimming the native heap. The C library retains freed memory, mostly from JIT compilation in the
     * first seconds.
     */
    private static final long TRIM_SECONDS = 10;

    private static final String NO_OPTIMIZING_COMPILER = "[{match: \"*.*\", c2: {Exclude: true}}]";

    private MemorySaver() {}

    /**
     * Starts a daemon thread that returns unused memory to the operating system. The thread may also save memory by
     * disabling the optimizing JIT compiler, so call this early.
     *
     * <p>Does nothing if the user has tuned the JVM with {@code -X} options.
     *
     * @param limitBytes see {@link MemoryPlan#of}
     */
    public static void start(Role role, OptionalLong limitBytes) {
        if (!hasOwnOptions(ManagementFactory.getRuntimeMXBean().getInputArguments())) {
            MemoryPlan plan = MemoryPlan.ofThisMachine(role, limitBytes);
            var unused = Worker.runOnce("memory", () -> save(plan));
        }
    }

    /**
     * Returns whether the arguments include JVM tuning options. System properties ({@code -D}) and agents do not count.
     */
    static boolean hasOwnOptions(List<String> arguments) {
        return arguments.stream().anyMatch(argument -> argument.startsWith("-X"));
    }

    private static void save(MemoryPlan plan) {
        try {
            if (!plan.optimizing()) {
                excludeOptimizingCompiler();
            }
            TimeUnit.SECONDS.sleep(TRIM_SECONDS);
            shrinkHeap();
            while (true) {
                runCommand("systemTrimNativeHeap");
                TimeUnit.SECONDS.sleep(TRIM_SECONDS);
            }
        } catch (JMException | IOException | RuntimeException e) {
            log.debug("this JVM does not support releasing unused memory", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Disables C2 with a compiler directive, which has to be passed in a file. */
    private static void excludeOptimizingCompiler() throws IOException, JMException {
        Path file = Files.createTempFile("scrimp-compiler", ".json");
        try {
            Files.writeString(file, NO_OPTIMIZING_COMPILER);
            runCommand("compilerDirectivesAdd", "\"" + file + "\"");
        } finally {
            Files.delete(file);
        }
    }

    /** Shrinks the JVM's large initial heap to save physical memory, and makes the heap grow in smaller steps. */
    private static void shrinkHeap() {
        HotSpotDiagnosticMXBean jvm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
        jvm.setVMOption("MinHeapFreeRatio", "20");
        jvm.setVMOption("MaxHeapFreeRatio", "40");
        System.gc();
    }

    /** Runs a {@code jcmd} command, given by the name of its operation in the DiagnosticCommand MBean. */
    private static void runCommand(String operation, String... arguments) throws JMException {
        ManagementFactory.getPlatformMBeanServer()
                .invoke(
                        new ObjectName("com.sun.management:type=DiagnosticCommand"),
                        operation,
                        new Object[] {arguments},
                        new String[] {String[].class.getName()});
    }
}
