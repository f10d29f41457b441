package io.scrimplb.app.it.rig;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.testing.Prerequisite;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Debian's PostgreSQL on loopback, with the database {@code scrimp} and the roles of the page about it: {@code scrimp_owner}, {@code
 * scrimp} for load balancers, and {@code alice}, a person. The password of each is {@link #PASSWORD}.
 */
public final class PostgresServer implements AutoCloseable {
    public static final String PASSWORD = "pass-word-of-the-test";

    private static final boolean ROOT = "root".equals(System.getProperty("user.name"));

    private final Path programs = programs();
    private final int port = Ports.any();
    /** Not below the build, which the user postgres may not be allowed to enter. */
    private final Path directory = Files.createTempDirectory("scrimp-postgres");

    private @Nullable Process server;
    private List<Long> frozen = List.of();

    /** What runs its programs on a host; empty for this one. */
    private final List<String> host;

    private PostgresServer(List<String> host) throws IOException {
        this.host = host;
        if (ROOT) {
            Files.setOwner(
                    directory,
                    directory.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName("postgres"));
        }
    }

    /** A new server, which the rig ends. */
    public static PostgresServer create(Rig rig) throws Exception {
        return create(rig, List.of());
    }

    /** @param host see {@link Fabric#on} */
    public static PostgresServer create(Rig rig, List<String> host) throws Exception {
        PostgresServer made = rig.closing(new PostgresServer(host));
        made.run("initdb", "-D", "data", "-U", "postgres", "-E", "UTF8", "--no-locale", "--no-sync");
        Files.writeString(
                made.directory.resolve("data/pg_hba.conf"),
                "host all,replication postgres 127.0.0.1/32 trust\nhost all all samenet scram-sha-256\n");
        Files.writeString(
                made.directory.resolve("data/postgresql.conf"),
                "fsync = off\nshared_buffers = 16MB\nunix_socket_directories = ''\nlisten_addresses = '"
                        + (host.isEmpty() ? "127.0.0.1" : "*") + "'\n"
                        + "wal_retrieve_retry_interval = 200ms\nwal_keep_size = 256MB\nssl = on\n",
                StandardOpenOption.APPEND);
        made.run(("/usr/bin/openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=database"
                        + " -addext subjectAltName=IP:127.0.0.1 -keyout data/server.key -out data/server.crt")
                .split(" ", -1));
        made.start();
        List<String> command = made.psqlCommand("postgres", "postgres");
        for (String role : List.of("scrimp_owner", "scrimp", "alice")) {
            command.addAll(List.of("-c", "CREATE ROLE " + role + " LOGIN PASSWORD '" + PASSWORD + "'"));
        }
        command.addAll(List.of("-c", "CREATE DATABASE scrimp OWNER scrimp_owner"));
        made.run(command.toArray(String[]::new));
        return made;
    }

    /** Makes this server's standby, which follows it until it is promoted. Not started yet. */
    public PostgresServer standby(Rig rig) throws Exception {
        PostgresServer made = rig.closing(new PostgresServer(host));
        made.run(
                "pg_basebackup",
                "-D",
                "data",
                "-R",
                "-c",
                "fast",
                "-N",
                "-h",
                "127.0.0.1",
                "-p",
                "" + port,
                "-U",
                "postgres");
        return made;
    }

    private static Path programs() {
        File[] versions =
                new File("/usr/lib/postgresql").listFiles(version -> new File(version, "bin/initdb").exists());
        if (versions == null || versions.length == 0) {
            String reason = "PostgreSQL is missing: apt-get install postgresql";
            return Prerequisite.missing(reason);
        }
        return Arrays.stream(versions)
                .max(Comparator.naturalOrder())
                .orElseThrow()
                .toPath()
                .resolve("bin");
    }

    public int port() {
        return port;
    }

    /** The certificate of its TLS, for {@code sslrootcert}. */
    public Path certificate() {
        return directory.resolve("data/server.crt");
    }

    public void start() throws IOException {
        server = command("postgres", "-D", "data", "-p", "" + port)
                .redirectOutput(directory.resolve("log").toFile())
                .start();
        Waiting.until(
                "PostgreSQL answers",
                () -> run("pg_isready", "-h", "127.0.0.1", "-p", "" + port, "-U", "postgres") != null);
    }

    /** As in a crash: no client is told, and no standby is waited for. */
    public void stop() throws Exception {
        Process running = server;
        if (running != null) {
            signal("QUIT", List.of(running.pid()));
            running.waitFor();
            server = null;
        }
    }

    public void promote() throws Exception {
        run("pg_ctl", "promote", "-D", "data");
    }

    /** SIGSTOP for all its processes. The kernel still accepts connections and data. */
    public void freeze() throws Exception {
        if (server != null) {
            signal("STOP", List.of(server.pid()));
            List<Long> all =
                    new ArrayList<>(server.descendants().map(ProcessHandle::pid).toList());
            all.add(server.pid());
            frozen = all;
            signal("STOP", all);
        }
    }

    public void thaw() throws Exception {
        signal("CONT", frozen);
        frozen = List.of();
    }

    private static void signal(String name, List<Long> processes) throws Exception {
        String ids = String.join(" ", processes.stream().map(String::valueOf).toList());
        new ProcessBuilder("sh", "-c", "kill -" + name + " " + ids + " 2>/dev/null")
                .start()
                .waitFor();
    }

    /** Lets alice change documents, as the page describes it. */
    public void allowAlice() throws Exception {
        psql(
                "scrimp_owner",
                "GRANT USAGE ON SCHEMA scrimp TO alice; GRANT SELECT, INSERT, UPDATE, DELETE ON scrimp.documents TO alice");
    }

    /**
     * Runs each statement in a transaction of its own, and returns the rows.
     *
     * @throws IOException with the output if one fails
     */
    public String psql(String role, String... statements) throws IOException, InterruptedException {
        List<String> command = psqlCommand(role, "scrimp");
        for (String statement : statements) {
            command.addAll(List.of("-c", statement));
        }
        return run(command.toArray(String[]::new));
    }

    private List<String> psqlCommand(String role, String database) {
        return new ArrayList<>(List.of(
                "psql",
                "-XqAt",
                "-v",
                "ON_ERROR_STOP=1",
                "-h",
                "127.0.0.1",
                "-p",
                "" + port,
                "-U",
                role,
                "-d",
                database));
    }

    private String run(String... arguments) throws IOException, InterruptedException {
        Process process = command(arguments).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
        if (process.waitFor() != 0) {
            throw new IOException(arguments[0] + " failed: " + output);
        }
        return output;
    }

    private ProcessBuilder command(String... arguments) {
        // PostgreSQL refuses to run as root.
        List<String> command = new ArrayList<>(
                ROOT ? List.of("setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups") : List.of());
        command.addAll(0, host);
        command.add(programs.resolve(arguments[0]).toString());
        command.addAll(List.of(arguments).subList(1, arguments.length));
        ProcessBuilder builder =
                new ProcessBuilder(command).directory(directory.toFile()).redirectErrorStream(true);
        builder.environment().keySet().removeIf(name -> name.startsWith("PG") || name.startsWith("LC_"));
        builder.environment().put("LANG", "C.UTF-8");
        builder.environment().put("PGPASSWORD", PASSWORD);
        builder.environment().put("PGSSLMODE", "disable");
        builder.environment().put("HOME", directory.toString());
        return builder;
    }

    @Override
    public void close() throws Exception {
        thaw();
        stop();
        assertThat(new ProcessBuilder("rm", "-rf", directory.toString()).start().waitFor())
                .isZero();
    }
}
