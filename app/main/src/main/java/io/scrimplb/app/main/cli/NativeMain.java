package io.scrimplb.app.main.cli;

import io.scrimplb.app.platform.cli.RoleRunner;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.platform.process.jvm.MemoryPlan;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.transport.loop.MemoryBudget;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.graalvm.nativeimage.ProcessProperties;
import org.graalvm.nativeimage.RuntimeOptions;
import org.graalvm.nativeimage.VMRuntime;

/**
 * The entry point of the native executable. It does what the launcher script does for the jar.
 *
 * <p>Netty and the C library read their limits once, before the configuration is known. A load balancer or backend
 * therefore reads its configuration, and then executes itself again, in the same process, with the limits in its
 * environment.
 */
public final class NativeMain {
    /** Holds a process id, followed by the options of its memory plan. Child processes inherit it, but ignore it. */
    private static final String PLAN_VARIABLE = "SCRIMPLB_MEMORY_PLAN";

    private static final Pattern SIZE_OPTION = Pattern.compile("(-X[^0-9]+)([0-9]{1,12})([kKmMgG]?)");

    private NativeMain() {}

    public static void main(String[] args) {
        Map<String, String> environment = System.getenv();
        String plan = environment.getOrDefault(PLAN_VARIABLE, "");
        boolean planned = plan.startsWith(ProcessHandle.current().pid() + " ");
        apply(planned ? plan : "");
        apply(environment.getOrDefault("SCRIMPLB_IMAGE", ""));
        apply(environment.getOrDefault("JAVA_OPTS", ""));
        // The reserve makes room for a compiler, which this process does not have.
        System.clearProperty(MemoryBudget.HEAP_RESERVE_PROPERTY);
        // Netty needs Unsafe to allocate its own buffers, and avoids it by default since Java 25.
        Main.setDefault("io.netty.noUnsafe", "false");
        // Micrometer would warn that this garbage collector sends no notifications.
        Main.setDefault("org.slf4j.simpleLogger.log.io.micrometer.core.instrument.binder.jvm", "error");
        // A runtime that parses no options leaves this call to us. Without it, SIGPIPE would end the process.
        // It freezes the heap sizes, so it must come after the options.
        VMRuntime.initialize();

        if (!planned && args.length > 0 && List.of("lb", "backend").contains(args[0])) {
            // The second pass logs the same warnings.
            System.setProperty("org.slf4j.simpleLogger.defaultLogLevel", "off");
            System.setProperty("org.slf4j.simpleLogger.log." + RoleCommands.class.getName(), "off");
            Main.run(args, out -> new Planner(List.of(args)));
        } else {
            Main.main(args);
        }
    }

    /** Applies the system properties and memory sizes among the JVM options, and ignores the rest. */
    private static void apply(String options) {
        for (String option : options.split("\\s+", -1)) {
            Matcher size = SIZE_OPTION.matcher(option);
            if (option.matches("-D[^=].*")) {
                String[] parts = option.substring(2).split("=", 2);
                System.setProperty(parts[0], parts.length > 1 ? parts[1] : "");
            } else if (size.matches()) {
                int power = List.of("", "k", "m", "g").indexOf(size.group(3).toLowerCase(Locale.ROOT));
                long bytes = Long.parseLong(size.group(2)) << (10 * power);
                switch (size.group(1)) {
                    case "-Xmx" -> RuntimeOptions.set("MaxHeapSize", bytes);
                    case "-Xmn" -> RuntimeOptions.set("MaxNewSize", bytes);
                    case "-XX:MaxHeapFree=" -> RuntimeOptions.set("MaxHeapFree", bytes);
                    case "-XX:MaxDirectMemorySize=" ->
                        System.setProperty("io.netty.maxDirectMemory", Long.toString(bytes));
                    default -> {}
                }
            }
        }
    }

    /** The first pass, which plans the memory of a role instead of running it. */
    private record Planner(List<String> arguments) implements RoleRunner {
        @Override
        public void prepare() {}

        @Override
        public int runLoadBalancer(LoadedConfig config, boolean replaces) {
            return execute(JvmOptionsCommand.plan(config.config().loadBalancer()));
        }

        @Override
        public int runBackend(LoadedConfig config) {
            return execute(MemoryPlan.ofThisMachine(Role.BACKEND, OptionalLong.empty()));
        }

        @Override
        public int runDemo() {
            throw new IllegalStateException("the demo has no memory plan");
        }

        private int execute(MemoryPlan plan) {
            Map<String, String> environment = new HashMap<>(System.getenv());
            environment.put(PLAN_VARIABLE, ProcessHandle.current().pid() + " " + String.join(" ", plan.options()));
            // The launcher script explains these two.
            environment.put("LANGUAGE", "C");
            environment.putIfAbsent(
                    "MALLOC_ARENA_MAX", Integer.toString(Runtime.getRuntime().availableProcessors()));
            String program = ProcessProperties.getExecutableName();
            String[] command =
                    Stream.concat(Stream.of(program), arguments.stream()).toArray(String[]::new);
            ProcessProperties.exec(Path.of(program), command, environment);
            throw new IllegalStateException("cannot execute " + program);
        }
    }
}
