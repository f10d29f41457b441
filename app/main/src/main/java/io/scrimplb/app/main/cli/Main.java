package io.scrimplb.app.main.cli;

import java.io.Console;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;

/** The entry point of the program. */
public final class Main {
    /**
     * Netty's search for buffer leaks, which costs a load balancer 2 to 3 % of its throughput. It is on in the tests.
     * To search for a leak in production, set this property.
     */
    private static final String LEAK_DETECTION = "io.netty.leakDetection.level";

    /**
     * Lets Netty count direct memory itself, which needs the Add-Opens in the jar's manifest. If that memory is used
     * up, an allocation then fails at once, which costs one connection. The JDK would block the event loop, and so all
     * its connections, for half a second each time.
     */
    private static final String OWN_DIRECT_MEMORY = "io.netty.tryReflectionSetAccessible";

    /**
     * Netty's events for the JDK's Flight Recorder. They load 90 classes of it, although nothing is recorded. Set this
     * to true to see them in a recording.
     */
    private static final String FLIGHT_RECORDER_EVENTS = "io.netty.jfr.enabled";

    /** Types that no flag has. picocli would load their classes, those of JDBC too. */
    private static final String UNUSED_CONVERTERS = "picocli.converters.excludes";

    private Main() {}

    public static void main(String[] args) {
        setDefaults();
        PrintWriter out = new PrintWriter(System.out, true, StandardCharsets.UTF_8);
        PrintWriter err = new PrintWriter(System.err, true, StandardCharsets.UTF_8);
        System.exit(
                new ScrimpProgram(new DefaultRoleRunner(out), System.getenv(), out, err, Main::interactive).run(args));
    }

    /** Before any class of a library is loaded. */
    static void setDefaults() {
        setDefault(LEAK_DETECTION, "disabled");
        setDefault(OWN_DIRECT_MEMORY, "true");
        setDefault(FLIGHT_RECORDER_EVENTS, "false");
        setDefault(UNUSED_CONVERTERS, "java.sql.*,java.time.*");
    }

    /** For a command that tells what happens in its own words. It has an effect only before the first logger is made. */
    static void logOnlyWarnings() {
        setDefault("org.slf4j.simpleLogger.defaultLogLevel", "warn");
    }

    private static void setDefault(String property, String value) {
        if (System.getProperty(property) == null) {
            System.setProperty(property, value);
        }
    }

    /** Whether standard output is a terminal. Since Java 22, a console may exist without a terminal. */
    private static boolean interactive() {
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
