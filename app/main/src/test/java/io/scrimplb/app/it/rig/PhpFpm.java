package io.scrimplb.app.it.rig;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;

/** Starts Debian's php-fpm for a test. */
public final class PhpFpm {
    private static final String CONFIGURATION = """
            [global]
            error_log = %1$s/fpm.log
            [test]
            listen = %1$s/fpm.sock
            pm = static
            pm.max_children = 5
            php_admin_value[max_execution_time] = 0
            """;

    private PhpFpm() {}

    /** Returns its address as the key {@code php} takes it. The socket is {@code fpm.sock} in the directory. */
    public static String start(Rig rig, Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("fpm.conf"), CONFIGURATION.formatted(directory));
        rig.installed(
                program(),
                "php-fpm",
                directory,
                Map.of(),
                "--nodaemonize",
                "--allow-to-run-as-root",
                "--fpm-config",
                file.toString());
        Path socket = directory.resolve("fpm.sock");
        Waiting.until("php-fpm listens", () -> Files.exists(socket));
        return "unix:" + socket;
    }

    /** Returns the name of the program, which ends with its version. */
    public static String program() throws IOException {
        try (Stream<Path> programs = Files.list(Path.of("/usr/sbin"))) {
            return programs.map(file -> file.getFileName().toString())
                    .filter(name -> name.startsWith("php-fpm"))
                    .findAny()
                    .orElse("php-fpm");
        }
    }
}
