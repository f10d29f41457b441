package io.scrimplb.app.fleet.orchestrator.actuator;

import io.scrimplb.app.platform.process.state.StateDirectory;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Simulates machines by starting local processes. Linux only.
 *
 * <p>The processes are tracked by an environment variable rather than by PID. This is safe against PID reuse, and lets
 * other orchestrators of the same user find the processes.
 */
final class ProcessActuator implements Actuator {
    private static final String MARK = "ORCHESTRATED_MACHINE";

    /** How long to wait for the processes to exit. Matches the stop timeout of the systemd unit. */
    private static final Duration STOP_LIMIT = Duration.ofSeconds(45);

    private final Path directory;

    ProcessActuator(Path directory) {
        this.directory = directory;
    }

    @Override
    public void add(MachineOrder order) throws IOException {
        ProcessBuilder builder = new ProcessBuilder("sh", "-c", order.start()).inheritIO();
        builder.redirectInput(Path.of("/dev/null").toFile());
        Map<String, String> environment = builder.environment();
        environment.keySet().removeIf(key -> key.startsWith("SCRIMP_") || key.equals("NOTIFY_SOCKET"));
        environment.putAll(order.environment());
        environment.put(MARK, order.name());
        environment.put(
                "STATE_DIRECTORY",
                directory.resolve(order.name()).toAbsolutePath().toString());
        try {
            builder.start();
        } catch (IOException e) {
            throw new OrderRejectedException(e);
        }
    }

    @Override
    public void remove(String name, long term) throws IOException {
        List<ProcessHandle> processes = ProcessHandle.allProcesses()
                .filter(process -> isPartOf(process, name))
                .toList();
        processes.forEach(ProcessHandle::destroy);
        try {
            CompletableFuture.allOf(
                            processes.stream().map(ProcessHandle::onExit).toArray(CompletableFuture<?>[]::new))
                    .get(STOP_LIMIT.toSeconds(), TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException e) {
            processes.forEach(ProcessHandle::destroyForcibly);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the wait for " + name + " was interrupted");
        }
        if (Files.exists(directory.resolve(name))) {
            StateDirectory.deleteTree(directory.resolve(name));
        }
    }

    private static boolean isPartOf(ProcessHandle process, String name) {
        try {
            Path file = Path.of("/proc", Long.toString(process.pid()), "environ");
            return ("\0" + Files.readString(file, StandardCharsets.ISO_8859_1))
                    .contains("\0" + MARK + "=" + name + "\0");
        } catch (IOException e) {
            // The process has exited or belongs to another user.
            return false;
        }
    }
}
