package io.scrimplb.app.main.runtime;

import io.scrimplb.app.core.feature.RunningRole;
import io.scrimplb.app.core.process.Worker;
import io.scrimplb.app.core.process.watchdog.Watchdog;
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
 * Runs a role until TERM or INT. The first signal drains it, a second one ends it at once. HUP and USR1 reload the
 * configuration; a JVM that was started with {@code nohup} ignores HUP.
 */
public final class SignalLoop {
    private static final Logger log = LoggerFactory.getLogger(SignalLoop.class);

    /** Exit code after a second signal: 128 + 15 (TERM), as in shells. */
    private static final int FORCED = 143;

    /**
     * Signals that are ignored after a start with {@code nohup} or with {@code &} in a script, and what to use instead.
     */
    private static final Map<String, String> INSTEAD =
            Map.of("HUP", "'kill -USR1 %d' reloads the configuration", "INT", "'kill %d' stops it");

    /** Not while the role starts, when the processor has better things to do. */
    private static final long CLASSES_SECONDS = 5;

    /** Has a permit for each change of the next two fields. */
    private final Semaphore changes = new Semaphore(0);

    private final AtomicBoolean ending = new AtomicBoolean();
    private final AtomicBoolean reloadWanted = new AtomicBoolean();
    private final List<String> ignored = new ArrayList<>();
    private volatile boolean over;
    private volatile @Nullable RunningRole running;
    /** Whether {@link #await} ends the role, so that another one would come too late. */
    private boolean closing;

    /**
     * Installs the signal handlers. Call it once, before the role is started, because a signal may arrive while it
     * starts.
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
            Runtime.getRuntime().halt(FORCED);
        }
    }

    /** Drains and closes the role as after a signal. The first signal that comes later does no more. */
    void retire() {
        over = true;
        changes.release();
    }

    /** Whether the role has to end. */
    boolean isOver() {
        return over;
    }

    /**
     * Another object does the work of the role from now on. The caller closes the earlier one.
     *
     * @return false if the role is being ended. Then nothing changes
     */
    synchronized boolean continueWith(RunningRole next) {
        if (closing) {
            return false;
        }
        running = next;
        changes.release();
        return true;
    }

    /** The object that does the work of the role at the end. */
    private synchronized RunningRole last(RunningRole first) {
        closing = true;
        return Objects.requireNonNullElse(running, first);
    }

    /** While the role starts, this is done afterwards: it may have read its configuration, and serve clients already. */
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

    /** Waits for a signal, then drains and closes the role. Meanwhile a {@link Watchdog} checks that it serves. */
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
        RunningRole last = last(role);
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
            // If the signal was ignored at the start, the JVM keeps ignoring it.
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
