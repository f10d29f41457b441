package io.scrimplb.app.main.cli;

import io.scrimplb.app.platform.api.AdjustableLogging;
import io.scrimplb.app.platform.cli.RoleRunner;
import io.scrimplb.app.platform.process.QueuedStream;
import java.io.Console;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.security.Security;
import java.time.Duration;
import java.util.function.Function;
import java.util.function.Supplier;
import sun.misc.Signal;

/** The entry point of the program. */
public final class Main {
    /**
     * The system property for Netty's buffer leak detection. Detection costs 2 to 3 % of throughput, so by default only
     * tests enable it. Set the property to find a leak in production.
     */
    private static final String LEAK_DETECTION = "io.netty.leakDetection.level";

    /**
     * The system property that lets Netty allocate direct memory itself. It requires {@code Add-Opens} in the jar's
     * manifest.
     *
     * <p>When direct memory runs out, the JDK's allocator blocks the event loop for half a second per attempt. Netty's
     * allocator fails immediately, so only one connection is affected.
     */
    private static final String OWN_DIRECT_MEMORY = "io.netty.tryReflectionSetAccessible";

    /**
     * The system property that enables Netty's Flight Recorder events. Scrimp defaults the property to false, because
     * the events load 90 classes even when nothing is being recorded.
     */
    private static final String FLIGHT_RECORDER_EVENTS = "io.netty.jfr.enabled";

    /**
     * The system property that disables some of picocli's built-in type converters. Disabling the ones we do not use
     * avoids loading their classes, such as JDBC, at startup.
     */
    private static final String UNUSED_CONVERTERS = "picocli.converters.excludes";

    /** The system property that keeps picocli from searching the jar for Groovy. */
    private static final String NO_CLOSURES = "picocli.disable.closures";

    /** How long the exit of a role waits for each of its standard streams to be read. */
    private static final Duration LAST_LINES_WAIT = Duration.ofSeconds(2);

    private Main() {}

    public static void main(String[] args) {
        run(args, DefaultRoleRunner::new);
    }

    /** Runs a command and exits. {@code roles} is given standard output. */
    static void run(String[] args, Function<PrintWriter, RoleRunner> roles) {
        setDefaults();
        printThreadsOnQuit();
        if (interactive()) {
            logForTerminal(args.length > 0 && args[0].equals("lb"));
        }
        PrintWriter out = writerTo(() -> System.out);
        PrintWriter err = writerTo(() -> System.err);
        int code = new ScrimpProgram(roles.apply(out), System.getenv(), out, err, Main::interactive).run(args);
        stopHttpClients();
        QueuedStream.awaitInstalled(LAST_LINES_WAIT);
        System.exit(code);
    }

    /** Looks the stream up for each write, because a role replaces it by a {@link QueuedStream}. */
    private static PrintWriter writerTo(Supplier<PrintStream> stream) {
        var current = new OutputStream() {
            @Override
            public void write(int value) {
                stream.get().write(value);
            }

            @Override
            public void write(byte[] bytes, int offset, int length) {
                stream.get().write(bytes, offset, length);
            }

            /** A command that follows a log ends when its reader has gone, and learns that from this exception. */
            @Override
            public void flush() throws IOException {
                if (stream.get().checkError()) {
                    throw new IOException("cannot write");
                }
            }
        };
        return new PrintWriter(current, true, StandardCharsets.UTF_8);
    }

    /** Makes SIGQUIT do what it does in a JVM. It would otherwise end the native executable without a drain. */
    private static void printThreadsOnQuit() {
        try {
            Signal.handle(new Signal("QUIT"), signal -> System.out.print(threadDump()));
        } catch (IllegalArgumentException reserved) {
            // A JVM keeps this signal for its own thread dump.
        }
    }

    static String threadDump() {
        var text = new StringBuilder();
        Thread.getAllStackTraces().forEach((thread, frames) -> {
            text.append('"')
                    .append(thread.getName())
                    .append("\" ")
                    .append(thread.getState())
                    .append('\n');
            for (StackTraceElement frame : frames) {
                text.append("\tat ").append(frame).append('\n');
            }
            text.append('\n');
        });
        return text.toString();
    }

    /**
     * The JVM delays its exit by at least 300 ms while a thread is in a system call, which prolongs the outage of a
     * restart. Each HTTP client has such a thread, and Java 17 has no method that closes a client.
     */
    private static void stopHttpClients() {
        Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().startsWith("HttpClient-"))
                .forEach(Thread::interrupt);
    }

    /** Sets default system properties. Must be called before any library class is loaded. */
    static void setDefaults() {
        setDefault("slf4j.provider", AdjustableLogging.class.getName());
        // SLF4J would otherwise announce that choice on standard error.
        setDefault("slf4j.internal.verbosity", "WARN");
        setDefault(LEAK_DETECTION, "disabled");
        setDefault(OWN_DIRECT_MEMORY, "true");
        setDefault(FLIGHT_RECORDER_EVENTS, "false");
        setDefault(UNUSED_CONVERTERS, "java.sql.*,java.time.*");
        setDefault(NO_CLOSURES, "true");
        // A remembered answer can lead to the next container that has got the address, and a remembered failure delays
        // a container that has just started.
        Security.setProperty("networkaddress.cache.ttl", "0");
        Security.setProperty("networkaddress.cache.negative.ttl", "0");
        if (System.getProperty(SystemTrust.BUNDLE) != null && System.getProperty("javax.net.ssl.trustStore") == null) {
            SystemTrust.install();
        }
    }

    /**
     * Logs only warnings and errors, for commands that print their own progress. Must be called before the first logger
     * is created.
     */
    static void logOnlyWarnings() {
        setDefault("org.slf4j.simpleLogger.defaultLogLevel", "warn");
    }

    /** @param summarized whether the command prints a summary, which takes the place of the routine log lines */
    private static void logForTerminal(boolean summarized) {
        setDefault("org.slf4j.simpleLogger.showShortLogName", "false");
        setDefault("org.slf4j.simpleLogger.dateTimeFormat", "HH:mm:ss");
        if (summarized) {
            logOnlyWarnings();
            // The CA's terms of service must still be shown.
            setDefault("org.slf4j.simpleLogger.log." + RoleCommands.class.getName(), "info");
        }
    }

    static void setDefault(String property, String value) {
        if (System.getProperty(property) == null) {
            System.setProperty(property, value);
        }
    }

    /** Returns whether standard output is a terminal. Since Java 22, a console may exist without a terminal. */
    static boolean interactive() {
        Console console = System.console();
        if (console == null) {
            return false;
        }
        try {
            return Boolean.TRUE.equals(Console.class.getMethod("isTerminal").invoke(console));
        } catch (ReflectiveOperationException before22) {
            return true;
        }
    }
}
