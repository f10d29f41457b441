package io.scrimplb.app.hosting.deploy;

import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.program.Program;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;

/** Controls a systemd service through {@code systemctl}. Thread-safe. */
public final class SystemdUnit implements Service {
    /** Timeout for {@code systemctl}, which is longer than systemd's own default timeout of 90 s. */
    private static final Duration LIMIT = Duration.ofSeconds(100);

    /**
     * Matches the error from {@code systemctl is-active} for an inactive unit (status 3) or an unknown unit (status 4).
     */
    private static final Set<Integer> INACTIVE = Set.of(3, 4);

    private static final Pattern DENIED = Pattern.compile("(?i)access denied|authentication required");

    private final String unit;

    public SystemdUnit(String unit) {
        this.unit = unit;
    }

    @Override
    public String name() {
        return unit;
    }

    @Override
    public CompletableFuture<?> start() {
        return Worker.callOnce("systemctl", () -> run("start"));
    }

    @Override
    public CompletableFuture<?> stop() {
        return Worker.callOnce("systemctl", () -> run("stop"));
    }

    @Override
    public CompletableFuture<Boolean> isRunning() {
        return Worker.callOnce("systemctl", () -> {
            try {
                run("is-active");
                return true;
            } catch (Program.ExitException e) {
                if (INACTIVE.contains(e.status())) {
                    return false;
                }
                throw e;
            }
        });
    }

    private String run(String verb) throws IOException {
        try {
            return Program.outputOf(List.of("systemctl", verb, unit, "--no-ask-password"), LIMIT);
        } catch (IOException e) {
            if (DENIED.matcher(String.valueOf(e.getMessage())).find()) {
                throw new IOException(
                        "the user " + System.getProperty("user.name") + " is not allowed to " + verb + " " + unit
                                + "; add a polkit rule, as described on the page \"Scale to zero\"",
                        e);
            }
            throw e;
        }
    }
}
