package io.scrimplb.app.platform.api;

import io.scrimplb.app.platform.process.Worker;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.ILoggerFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Temporarily changes Scrimp's log level. Libraries keep their level, because Netty would otherwise log client data.
 * Thread-safe.
 */
public final class LogLevel {
    private final Logger log;

    private final ILoggerFactory factory;

    private final Worker worker = Worker.named("log-level");
    private Worker.Scheduled expiry = Worker.Scheduled.NONE;
    private Optional<Instant> end = Optional.empty();

    /** A logger factory whose level can be changed. This class must also load where slf4j-simple is absent. */
    interface Adjustable {
        /** Overrides the configured levels, or restores them if {@code level} is null. */
        void setOverride(@Nullable Level level);
    }

    public LogLevel() {
        this(LoggerFactory.getILoggerFactory());
    }

    LogLevel(ILoggerFactory factory) {
        this.factory = factory;
        log = factory.getLogger(LogLevel.class.getName());
    }

    /** Returns the lowest level that is currently logged. */
    public synchronized Level current() {
        for (Level level : new Level[] {Level.TRACE, Level.DEBUG, Level.INFO, Level.WARN}) {
            if (log.isEnabledForLevel(level)) {
                return level;
            }
        }
        return Level.ERROR;
    }

    /** Returns when the current override expires, or empty if none is active. */
    public synchronized Optional<Instant> end() {
        return end;
    }

    /**
     * Overrides the log level temporarily.
     *
     * @param time how long the override lasts; must be positive
     * @return false if the logging library is not {@link AdjustableLogging}, which can happen when Scrimp is embedded
     */
    public synchronized boolean set(Level level, Duration time) {
        if (!(factory instanceof Adjustable adjustable)) {
            return false;
        }
        adjustable.setOverride(level);
        Instant over = Instant.now().plus(time);
        end = Optional.of(over);
        expiry.cancel();
        expiry = worker.after(time, () -> endOf(over));
        return true;
    }

    private synchronized void endOf(Instant over) {
        if (end.filter(over::equals).isPresent()) {
            reset();
        }
    }

    /** Cancels the current override, if any, and logs a message about it. */
    public synchronized void reset() {
        if (end.isPresent()) {
            restore();
            log.info("restored the previous log level");
        }
    }

    /** Cancels the current override and restores the original levels. */
    public synchronized void restore() {
        expiry.cancel();
        end = Optional.empty();
        if (factory instanceof Adjustable adjustable) {
            adjustable.setOverride(null);
        }
    }
}
