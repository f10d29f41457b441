package io.scrimplb.app.it.rig;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.roles.balancer.ListenDefaults;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/**
 * One machine of the README, on loopback: a configuration file and a state directory that its process and its commands share.
 * Unlike a member of a {@link Site}, it has no seed provider, so it can only join a cluster by invitation.
 */
public final class Machine {
    private final Rig rig;
    private final Path directory;
    private final Admin admin = new Admin(Ports.any());
    private final int defaultPort = Ports.listen();
    private final ObjectNode config = Site.object()
            .put("bind-address", "127.0.0.1")
            .put("port", Ports.any())
            .put("admin-address", "127.0.0.1:" + admin.port());

    public Machine(Rig rig, Path directory) throws IOException {
        this.rig = rig;
        this.directory = Files.createDirectories(directory);
    }

    public Admin admin() {
        return admin;
    }

    public int defaultPort() {
        return defaultPort;
    }

    /** The configuration, which is written to the file at the next {@link #start}. */
    public ObjectNode config() {
        return config;
    }

    /** Starts {@code scrimp} with these arguments, and does not wait for it. */
    public Scrimp start(String... arguments) throws IOException {
        Site.replace(directory.resolve("scrimp.json"), config.toString());
        return rig.scrimp(arguments)
                .in(directory)
                .property(ListenDefaults.HTTP_PORT_PROPERTY, defaultPort)
                .environment("STATE_DIRECTORY", directory.resolve("state").toString())
                .start();
    }

    /** Starts {@code scrimp lb} with these flags, and waits until it has started. */
    public Scrimp startBalancer(String... flags) throws IOException {
        Scrimp process = start(Stream.concat(Stream.of("lb"), Stream.of(flags)).toArray(String[]::new));
        admin.awaitStarted(process);
        return process;
    }

    /** Runs a command that must succeed, and returns its standard output. */
    public String run(String... arguments) throws IOException, InterruptedException {
        Scrimp command = start(arguments);
        assertThat(command.awaitExit()).as(command::report).isZero();
        return String.join("\n", command.stdout());
    }

    /** Repeats a read-only command until it prints a matching line, because such commands wait only seconds for an answer. */
    public void awaitLine(String command, String regex) {
        Waiting.until(command + " prints " + regex, () -> {
            Scrimp process = start(command);
            process.awaitExit();
            return process.stdout().stream().anyMatch(line -> line.matches(regex));
        });
    }
}
