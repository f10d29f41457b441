package io.scrimplb.app.core.process.jvm;

import com.sun.management.HotSpotDiagnosticMXBean;
import io.scrimplb.app.core.process.Worker;
import io.scrimplb.membership.Role;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Saves memory in a JVM that was started without options, by plain {@code java -jar}. It cannot limit the heap, but it can
 * do without the optimizing compiler, and it returns memory that the JVM has freed to the system. Both go through the
 * diagnostic commands of the JVM. Other JVMs than HotSpot may lack them; then nothing happens.
 */
public final class MemorySaver {
    private static final Logger log = LoggerFactory.getLogger(MemorySaver.class);

    /** The C library keeps freed memory. Most of it is left by the JVM's compilers in the first seconds. */
    private static final long TRIM_SECONDS = 10;

    private static final String NO_OPTIMIZING_COMPILER = "[{match: \"*.*\", c2: {Exclude: true}}]";

    private MemorySaver() {}

    /**
     * Starts a daemon thread that saves memory from now on. Does nothing if the JVM was started with options of its own,
     * since those are somebody's decision. Call it early: the optimizing compiler takes most of its memory during the
     * start.
     *
     * @param limitBytes as for {@link MemoryPlan#of}
     */
    public static void start(Role role, OptionalLong limitBytes) {
        if (!hasOwnOptions(ManagementFactory.getRuntimeMXBean().getInputArguments())) {
            MemoryPlan plan = MemoryPlan.ofThisMachine(role, limitBytes);
            var unused = Worker.runOnce("memory", () -> save(plan));
        }
    }

    /** System properties ({@code -D}) and agents do not count. */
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
                command("System.trim_native_heap");
                TimeUnit.SECONDS.sleep(TRIM_SECONDS);
            }
        } catch (ReflectiveOperationException | IOException | RuntimeException e) {
            log.debug("this JVM does not support releasing unused memory", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** The command reads its instructions from a file. */
    private static void excludeOptimizingCompiler() throws IOException, ReflectiveOperationException {
        Path file = Files.createTempFile("scrimp-compiler", ".json");
        try {
            Files.writeString(file, NO_OPTIMIZING_COMPILER);
            command("Compiler.directives_add \"" + file + "\"");
        } finally {
            Files.delete(file);
        }
    }

    /**
     * The heap keeps the size that the start has given it, and all of it is in use soon. One full collection returns the rest, and the heap
     * grows in smaller steps from then on.
     */
    private static void shrinkHeap() {
        HotSpotDiagnosticMXBean jvm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
        jvm.setVMOption("MinHeapFreeRatio", "20");
        jvm.setVMOption("MaxHeapFreeRatio", "40");
        System.gc();
    }

    /** Runs a line of {@code jcmd}. The public way leads through the server of JMX, which takes megabytes. The jar's manifest opens this one. */
    private static void command(String line) throws ReflectiveOperationException {
        Class<?> commands = Class.forName("com.sun.management.internal.DiagnosticCommandImpl");
        Method instance = commands.getDeclaredMethod("getDiagnosticCommandMBean");
        Method execute = commands.getDeclaredMethod("executeDiagnosticCommand", String.class);
        instance.setAccessible(true);
        execute.setAccessible(true);
        execute.invoke(instance.invoke(null), line);
    }
}
