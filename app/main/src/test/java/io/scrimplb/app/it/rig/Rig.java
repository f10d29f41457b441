package io.scrimplb.app.it.rig;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;

import io.scrimplb.app.platform.process.jvm.MemoryPlan;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.partners.WireReader;
import io.scrimplb.testing.Patience;
import io.scrimplb.testing.Prerequisite;
import io.scrimplb.testing.TestSize;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.function.Executable;

/**
 * Starts what a test needs and ends all of it after the test, whatever came of it. When a test failed it prints what the
 * processes said; when it passed it makes sure that none of them printed a stack trace.
 */
public final class Rig implements AfterEachCallback {
    /** As small as an operator would make it, and quick to start. */
    public static final List<String> SMALL_JVM = List.of(
            "-Xmx64m",
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1",
            "-XX:-UsePerfData",
            "-Dscrimp.warm-up.limit-millis=0");

    /** For {@link #smallJvmWith}: a load balancer warms up, as it does by default. */
    public static final String WARM_UP = "-Dscrimp.warm-up.limit-millis=1000";

    /** Without this the processes of a build that was started with nohup, or with & in a script, ignore HUP or INT. */
    private static final List<String> DEFAULT_SIGNALS = whereItRuns("env", "--default-signal=HUP,INT");

    /** The absolute path of an executable to test instead of the jar. It gets the JVM options in {@code JAVA_OPTS}. */
    public static final @Nullable String EXECUTABLE = System.getProperty("scrimp.executable");

    private final Deque<AutoCloseable> started = new ArrayDeque<>();
    private final List<Scrimp> processes = new ArrayList<>();
    private @Nullable Path state;
    private boolean measuresNext;
    private Optional<MemoryGroup> nextGroup = Optional.empty();

    /** One command line of the product, not started yet. */
    public final class Launch {
        private final List<String> arguments;
        private List<String> prefix = List.of();
        private List<String> jvm = SMALL_JVM;
        private Path java = thisJava();
        private Path directory = Path.of(".");
        private final Map<String, String> environment = new HashMap<>();

        private Launch(List<String> arguments) {
            this.arguments = arguments;
        }

        public Launch jvm(String... options) {
            jvm = List.of(options);
            return this;
        }

        /** Adds a system property to the JVM options chosen so far. */
        public Launch property(String name, Object value) {
            jvm = new ArrayList<>(jvm);
            jvm.add("-D" + name + "=" + value);
            return this;
        }

        public Launch java(Path executable) {
            java = executable;
            return this;
        }

        /** A command that runs the product, such as {@code ip netns exec NAME}. */
        public Launch under(List<String> command) {
            prefix = command;
            return this;
        }

        public Launch environment(String name, String value) {
            environment.put(name, value);
            return this;
        }

        /** Its wall clock is wrong by so much; negative for one that is behind. Timers keep their pace. */
        public Launch clockAhead(Duration offset) {
            // The program would stand between signals and the process, so only its library is used.
            find("faketime", "faketime");
            return environment("LD_PRELOAD", "/usr/$LIB/faketime/libfaketimeMT.so.1")
                    .environment("FAKETIME", "%+d".formatted(offset.toSeconds()))
                    .environment("FAKETIME_DONT_FAKE_MONOTONIC", "1")
                    .environment("FAKETIME_FORCE_MONOTONIC_FIX", "0");
        }

        /** Its wall clock starts at this time, in the time zone UTC. Files keep their real times. */
        public Launch clockAt(Instant start) {
            return clockAhead(Duration.ZERO)
                    .environment(
                            "FAKETIME", "@" + start.toString().replace('T', ' ').replace("Z", ""))
                    .environment("NO_FAKE_STAT", "1")
                    .environment("FAKE_UTIME", "0")
                    .environment("TZ", "UTC");
        }

        /** Where it is started; a file of the usual name there would be read. */
        public Launch in(Path workingDirectory) {
            directory = workingDirectory;
            return this;
        }

        /** Returns the command line, for a script that starts the product. */
        public List<String> command() {
            List<String> command = new ArrayList<>(prefix);
            if (EXECUTABLE != null) {
                command.addAll(List.of("env", "JAVA_OPTS=" + String.join(" ", jvm), EXECUTABLE));
            } else {
                command.add(java.toString());
                command.addAll(jvm);
                if (jvm.containsAll(SMALL_JVM) && java.equals(thisJava())) {
                    command.addAll(ClassArchive.OPTIONS);
                }
                command.addAll(List.of("-jar", jar().toString()));
            }
            command.addAll(arguments);
            return command;
        }

        public Scrimp start() throws IOException {
            return launch(String.join(" ", arguments), command(), directory, environment);
        }

        /** For a command that ends by itself. */
        public Scrimp run() throws IOException, InterruptedException {
            Scrimp process = start();
            process.awaitExit();
            return process;
        }
    }

    /** {@link #SMALL_JVM} and more options, of which the later one counts. Such a process also gets the {@link ClassArchive}. */
    public static String[] smallJvmWith(String... options) {
        return Stream.concat(SMALL_JVM.stream(), Stream.of(options)).toArray(String[]::new);
    }

    /**
     * What {@code jvm-options} prints, and the {@link ClassArchive}.
     *
     * @param memory limit for the whole process, bytes
     */
    public static String[] operatorsJvm(Role role, OptionalLong memory) {
        return operatorsJvm(MemoryPlan.of(role, memory, 0));
    }

    public static String[] operatorsJvm(MemoryPlan plan) {
        return Stream.concat(plan.options().stream(), ClassArchive.OPTIONS.stream())
                .toArray(String[]::new);
    }

    /**
     * Starts the next process in a memory control group, and reports its peak memory after the test.
     *
     * @return false if no group is available, in which case the memory is only reported
     */
    public boolean confineNext(long bytes) throws IOException {
        measuresNext = true;
        nextGroup = MemoryGroup.create(bytes).map(this::closing);
        return nextGroup.isPresent();
    }

    public Launch scrimp(String... arguments) {
        return new Launch(List.of(arguments));
    }

    /** Applications, {@code NAME=PORT} each, in a process of their own on a host; waits until they answer. */
    public Scrimp applications(Fabric fabric, String host, String... applications) throws IOException {
        return applications(ApplicationHost.class, fabric, host, applications);
    }

    /** As the other one. @param main starts them; it prints "all answer" */
    public Scrimp applications(Class<?> main, Fabric fabric, String host, String... applications) throws IOException {
        Scrimp process = main(main, fabric, host, applications);
        process.awaitStdout(line -> line.equals("all answer"), "that all answer");
        return process;
    }

    /** {@link Visitors} of two load balancers, on the host "client"; waits until all are served. */
    public Scrimp visitors(Fabric fabric, String... balancers) throws IOException {
        String periodMillis = "" + TestSize.of(75, 25);
        String[] arguments =
                Stream.concat(Stream.of(periodMillis), Stream.of(balancers)).toArray(String[]::new);
        Scrimp process = main(Visitors.class, fabric, "client", arguments);
        process.awaitStdout(line -> line.equals("all are there"), "that all are there");
        return process;
    }

    /** A main class of these tests that needs no library, on a host. */
    public Scrimp main(Class<?> main, Fabric fabric, String host, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(fabric.on(host));
        command.addAll(List.of(
                thisJava().toString(), "-Xmx16m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData"));
        command.add("-Dscrimp.test.full=" + Boolean.getBoolean("scrimp.test.full"));
        String classPath = Stream.of(main, Patience.class, WireReader.class)
                .map(type -> classPathOf(type).toString())
                .collect(Collectors.joining(File.pathSeparator));
        command.addAll(List.of("-cp", classPath, main.getName()));
        command.addAll(List.of(arguments));
        return launch(main.getSimpleName() + " on " + host, command, Path.of("."), Map.of());
    }

    /** A main class of these tests that runs on the jar's classes. */
    public Scrimp main(Class<?> main, String... jvm) throws IOException {
        List<String> command = new ArrayList<>(List.of(thisJava().toString()));
        command.addAll(List.of(jvm));
        command.addAll(List.of("-cp", jar() + File.pathSeparator + classPathOf(main), main.getName()));
        return launch(main.getSimpleName(), command, Path.of("."), Map.of());
    }

    private static Path classPathOf(Class<?> type) {
        return Path.of(URI.create(
                type.getProtectionDomain().getCodeSource().getLocation().toString()));
    }

    /** A program from a Debian package; without it the test is skipped, but never in a build that counts. */
    public Scrimp installed(
            String program, String debianPackage, Path directory, Map<String, String> environment, String... arguments)
            throws IOException {
        List<String> command =
                new ArrayList<>(List.of(find(program, debianPackage).toString()));
        command.addAll(List.of(arguments));
        return launch(program + " " + String.join(" ", arguments), command, directory, environment);
    }

    /** A program that is not on the path. */
    public Scrimp program(Path file, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of(file.toString()));
        command.addAll(List.of(arguments));
        return launch(String.valueOf(file.getFileName()), command, Path.of("."), Map.of());
    }

    /** Where a program is; without it the test is skipped, but never in a build that counts. */
    public static Path find(String program, String debianPackage) {
        // Servers are in sbin, which is not in everybody's path.
        String path = System.getenv().getOrDefault("PATH", "") + File.pathSeparator + "/usr/sbin";
        for (String directory : path.split(File.pathSeparator)) {
            Path file = Path.of(directory, program);
            if (Files.isExecutable(file)) {
                return file;
            }
        }
        String reason = program + " is missing: apt-get install " + debianPackage;
        return Prerequisite.missing(reason);
    }

    private Scrimp launch(String name, List<String> command, Path directory, Map<String, String> environment)
            throws IOException {
        List<String> whole = new ArrayList<>(DEFAULT_SIGNALS);
        nextGroup.ifPresent(group -> whole.addAll(group.command()));
        whole.addAll(command);
        ProcessBuilder builder = new ProcessBuilder(whole).directory(directory.toFile());
        // A developer's environment must not configure what is tested.
        builder.environment()
                .keySet()
                .removeIf(key ->
                        key.startsWith("SCRIMP_") || key.endsWith("JAVA_OPTIONS") || key.equals("JAVA_TOOL_OPTIONS"));
        if (state == null) {
            state = Files.createTempDirectory(Path.of("target"), "state").toAbsolutePath();
        }
        // What one process remembers must not reach another one.
        builder.environment()
                .put("STATE_DIRECTORY", state.resolve("" + processes.size()).toString());
        // Several load balancers share the ports of this host.
        builder.environment().put("SCRIMP_PORT_FALLBACK", "true");
        builder.environment().putAll(environment);
        Scrimp process = closing(new Scrimp(name, builder.start()));
        processes.add(process);
        if (measuresNext) {
            ResidentMemory memory = closing(new ResidentMemory(process.pid(), nextGroup));
            nextGroup.ifPresent(group -> closing(() -> group.assertHolds(memory.mostChargedKiB() * 1024)));
            closing(() -> Figures.tell("peak memory", memory.peaks()));
            measuresNext = false;
            nextGroup = Optional.empty();
        }
        return process;
    }

    /** The command, which runs another one; empty where its program is too old or missing. */
    private static List<String> whereItRuns(String... command) {
        List<String> trial = new ArrayList<>(List.of(command));
        trial.add("true");
        try {
            int exit = new ProcessBuilder(trial)
                    .redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .start()
                    .waitFor();
            return exit == 0 ? List.of(command) : List.of();
        } catch (IOException e) {
            return List.of();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return List.of();
        }
    }

    /** Closed after the test; the last one first. */
    public <T extends AutoCloseable> T closing(T resource) {
        started.push(resource);
        return resource;
    }

    public static Path thisJava() {
        return Path.of(System.getProperty("java.home"), "bin", "java");
    }

    /** The jar as the build made it. */
    public static Path jar() {
        Path jar = Path.of(System.getProperty("scrimp.jar", "target/scrimp-proxy.jar"))
                .toAbsolutePath();
        assertThat(Files.isRegularFile(jar))
                .as("%s is built; run these tests by 'mvn verify'", jar)
                .isTrue();
        return jar;
    }

    @Override
    public void afterEach(ExtensionContext context) throws Exception {
        boolean failed = context.getExecutionException().isPresent();
        if (failed) {
            System.out.println("What the processes of " + context.getDisplayName() + " said:");
            printOutput();
        }
        finish(failed);
    }

    public void printOutput() {
        processes.forEach(process -> System.out.println(process.report()));
    }

    /** Ends everything that was started. Unless the test has failed, no process may have printed a stack trace. */
    public void finish(boolean failed) {
        // All of them, even if one fails: what runs on would disturb the test that gets its ports.
        assertAll("closing", started.stream().map(resource -> (Executable) resource::close));
        started.clear();
        Ports.release();
        List<String> traces = new ArrayList<>();
        for (Scrimp process : processes) {
            if (!process.stackTraceLines().isEmpty()) {
                traces.add(process.report());
            }
        }
        if (!failed) {
            assertThat(traces).as("processes that printed a stack trace").isEmpty();
        }
        processes.clear();
    }

    /** How long a JVM takes to do next to nothing with the jar: the median of some runs. */
    public Duration jvmStart() throws IOException, InterruptedException {
        List<Duration> runs = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            long start = System.nanoTime();
            Scrimp version = scrimp("--version").run();
            runs.add(Figures.since(start));
            assertThat(version.awaitExit()).isZero();
        }
        return Figures.median(runs);
    }
}
