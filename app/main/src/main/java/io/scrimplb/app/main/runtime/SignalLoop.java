package io.scrimplb.app.main.runtime;

import io.scrimplb.app.platform.feature.RunningRole;
import io.scrimplb.app.platform.process.QueuedStream;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.watchdog.Watchdog;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sun.misc.Signal;
import sun.misc.SignalHandler;

/**
 * Runs a load balancer or backend until SIGTERM or SIGINT arrives. The first such signal starts a graceful shutdown,
 * and a second one ends the process immediately. SIGHUP and SIGUSR1 reload the configuration. A JVM started with {@code
 * nohup} ignores SIGHUP.
 */
public final class SignalLoop {
    private static final Logger log = LoggerFactory.getLogger(SignalLoop.class);

    /** Exit code after a second signal: 128 + 15 (TERM), as in shells. */
    private static final int FORCED = 143;

    private static final Duration LAST_LINE_WAIT = Duration.ofMillis(200);

    /**
     * Depending on how it was started, the process cannot receive some signals: SIGHUP under {@code nohup}, and SIGINT
     * as a script's background job. This map tells the user which command to use instead.
     */
    private static final Map<String, String> INSTEAD =
            Map.of("HUP", "'kill -USR1 %d' reloads the configuration", "INT", "'kill %d' stops it");

    /** Delay before preloading classes, so that preloading does not compete with startup for CPU time. */
    private static final long CLASSES_SECONDS = 5;

    /** Released whenever {@code over} or {@code running} changes, to wake up {@link #await}. */
    private final Semaphore changes = new Semaphore(0);

    private final AtomicBoolean ending = new AtomicBoolean();
    private final AtomicBoolean reloadWanted = new AtomicBoolean();
    private final List<String> ignored = new ArrayList<>();
    private volatile boolean over;
    private volatile @Nullable RunningRole running;
    /** Set by {@link #await} when shutdown begins. After that, {@code running} must not change. */
    private boolean closing;

    /**
     * Installs the signal handlers. Call once, before starting the load balancer or backend, so that no signal is
     * missed during startup.
     */
    public static SignalLoop install() {
        SignalLoop signals = new SignalLoop();
        signals.handle("TERM", signals::end);
        signals.handle("INT", signals::end);
        signals.handle("HUP", signals::reload);
        signals.handle("USR1", signals::reload);
        return signals;
    }

    private void end() {
        if (ending.compareAndSet(false, true)) {
            retire();
        } else {
            log.warn("second signal: exiting immediately and aborting requests in flight");
            QueuedStream.awaitInstalled(LAST_LINE_WAIT);
            Runtime.getRuntime().halt(FORCED);
        }
    }

    /** Starts a graceful shutdown. Unlike sending SIGTERM twice, calling this method never forces an immediate exit. */
    void retire() {
        over = true;
        changes.release();
    }

    /** Returns whether shutdown has been requested. */
    boolean isOver() {
        return over;
    }

    /**
     * Replaces the load balancer or backend that this loop monitors, reloads and shuts down. The caller must close the
     * previous one.
     *
     * @return false if shutdown has already begun, in which case nothing changes
     */
    synchronized boolean continueWith(RunningRole next) {
        if (closing) {
            return false;
        }
        running = next;
        changes.release();
        return true;
    }

    /**
     * Marks the start of shutdown, after which the running role (load balancer or backend) can no longer be replaced.
     * Returns that role, for the caller to stop.
     */
    private synchronized RunningRole beginShutdown(RunningRole first) {
        closing = true;
        return Objects.requireNonNullElse(running, first);
    }

    /**
     * Requests a configuration reload. A request that arrives during startup is carried out once startup has finished.
     * Dropping it could lose a change made after the configuration was first read.
     */
    private void reload() {
        reloadWanted.set(true);
        reloadIfWanted();
    }

    private void reloadIfWanted() {
        RunningRole role = running;
        if (role != null && reloadWanted.getAndSet(false)) {
            var unused = Worker.runOnce("reload", role::reload);
        }
    }

    /**
     * Waits for a shutdown signal, then gracefully stops the load balancer or backend. Until then, a {@link Watchdog}
     * monitors the threads of {@code role}.
     */
    public void await(RunningRole role) {
        running = role;
        reloadIfWanted();
        if (!ignored.isEmpty()) {
            log.info("this process was started with nohup or in the background: {}", String.join("; ", ignored));
        }
        Worker.named("classes").after(Duration.ofSeconds(CLASSES_SECONDS), () -> ProgramClasses.load(role));
        while (!over) {
            try (Watchdog watchdog =
                    Watchdog.start(Objects.requireNonNullElse(running, role).threads())) {
                changes.acquire();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                over = true;
            }
        }
        RunningRole last = beginShutdown(role);
        try {
            last.drain();
        } finally {
            last.close();
        }
        log.info("ended");
    }

    private void handle(String name, Runnable action) {
        try {
            SignalHandler before = Signal.handle(new Signal(name), signal -> action.run());
            // The JVM cannot handle a signal that was already being ignored at startup, such as SIGHUP under nohup.
            // Suggest an alternative to the user.
            String instead = INSTEAD.get(name);
            if (before == SignalHandler.SIG_IGN && instead != null) {
                ignored.add(name + " has no effect, "
                        + instead.formatted(ProcessHandle.current().pid()));
            }
        } catch (IllegalArgumentException e) {
            // Not supported by this system, or reserved by the JVM (-Xrs).
            log.debug("signal {} cannot be handled: {}", name, e.getMessage());
        }
    }
}
