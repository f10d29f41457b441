package io.scrimplb.app.fleet.vip;

import io.scrimplb.app.fleet.config.VirtualIpConfig;
import io.scrimplb.app.platform.process.program.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The operator's program that moves a floating IP: {@code PROGRAM take|release ADDRESS...}. Thread-safe. */
final class FloatingIpHook {
    private static final Logger log = LoggerFactory.getLogger(FloatingIpHook.class);

    private enum Action {
        NONE,
        TAKE,
        RELEASE
    }

    private final Path program;
    private final Duration timeout;
    private final List<VirtualIpConfig.Address> addresses;
    private final Executor thread;
    private final Consumer<Optional<IOException>> taken;

    // Guarded by this.
    private Action queued = Action.NONE;
    private Action running = Action.NONE;

    /**
     * @param thread runs the hook program; must execute one task at a time
     * @param taken receives the result of each attempt to take the floating IP: the error, or empty on success. Called
     *     on {@code thread}
     */
    FloatingIpHook(
            Path program,
            Duration timeout,
            List<VirtualIpConfig.Address> addresses,
            Executor thread,
            Consumer<Optional<IOException>> taken) {
        this.program = program;
        this.timeout = timeout;
        this.addresses = addresses;
        this.thread = thread;
        this.taken = taken;
    }

    void check() throws IOException {
        if (!Files.isRegularFile(program) || !Files.isExecutable(program)) {
            throw new IOException("the hook " + program + " is missing or cannot be executed; check it with 'ls -l'");
        }
    }

    /**
     * Queues a call to the operator's hook program, to take or release the floating IP. Does not block. At most one
     * call is queued; a newer call replaces it.
     */
    synchronized void call(boolean take) {
        boolean scheduled = queued != Action.NONE;
        queued = take ? Action.TAKE : Action.RELEASE;
        if (!scheduled) {
            thread.execute(this::run);
        }
    }

    /** Returns whether a {@code take} command is running or queued. That command moves the floating IP to this host. */
    synchronized boolean isTaking() {
        return running == Action.TAKE || queued == Action.TAKE;
    }

    private void run() {
        boolean take;
        synchronized (this) {
            running = queued;
            queued = Action.NONE;
            take = running == Action.TAKE;
        }
        List<String> command = new ArrayList<>(List.of(program.toString(), take ? "take" : "release"));
        addresses.forEach(address -> command.add(address.ip().getHostAddress()));
        Optional<IOException> failure = Optional.empty();
        try {
            Program.run(command, timeout);
        } catch (IOException e) {
            failure = Optional.of(e);
        } finally {
            synchronized (this) {
                running = Action.NONE;
            }
        }
        if (take) {
            taken.accept(failure);
        } else {
            failure.ifPresent(e -> log.warn("{}", e.getMessage()));
        }
    }
}
