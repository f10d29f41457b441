package io.scrimplb.app.core.api;

import io.scrimplb.app.core.process.Worker;
import java.lang.reflect.Field;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.slf4j.ILoggerFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Temporarily changes Scrimp's log level. Libraries keep their level, because Netty would otherwise log client data.
 * Thread-safe.
 *
 * <p>SLF4J has no API for setting levels, so this class modifies slf4j-simple by reflection.
 */
public final class LogLevel {
    /**
     * The prefix of slf4j-simple's log level properties. We set such a property so that loggers created later also use
     * the new level.
     */
    private static final String PROPERTY = "org.slf4j.simpleLogger.log.";

    private static final String OWN = "io.scrimplb";
    private static final Logger log = LoggerFactory.getLogger(LogLevel.class);

    private final ILoggerFactory factory;
    /** The original level of each logger. Empty while no override is active. */
    private final Map<Logger, Integer> before = new HashMap<>();

    private final Worker worker = Worker.named("log-level");
    private Worker.Scheduled expiry = Worker.Scheduled.NONE;
    private Optional<Instant> end = Optional.empty();

    public LogLevel() {
        this(LoggerFactory.getILoggerFactory());
    }

    LogLevel(ILoggerFactory factory) {
        this.factory = factory;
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
     * @return false if the logging library is not slf4j-simple, which can happen when Scrimp is embedded
     */
    public synchronized boolean set(Level level, Duration time) {
        Instant over = Instant.now().plus(time);
        try {
            for (Logger logger : loggers().values()) {
                if (logger.getName().startsWith(OWN)) {
                    Field field = level(logger);
                    // Save the original level for later restoration. If an override is already active, the current
                    // level is not the original.
                    if (end.isEmpty()) {
                        before.putIfAbsent(logger, field.getInt(logger));
                    }
                    field.setInt(logger, level.toInt());
                }
            }
        } catch (ReflectiveOperationException | RuntimeException e) {
            log.warn("the log level cannot be changed: {}", e.toString());
            return false;
        }
        System.setProperty(PROPERTY + OWN, level.name());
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
        System.clearProperty(PROPERTY + OWN);
        try {
            int usual = before.getOrDefault(log, Level.INFO.toInt());
            for (Logger logger : loggers().values()) {
                if (logger.getName().startsWith(OWN)) {
                    level(logger).setInt(logger, before.getOrDefault(logger, usual));
                }
            }
        } catch (ReflectiveOperationException | RuntimeException e) {
            log.warn("cannot restore the previous log level: {}", e.toString());
        }
        before.clear();
    }

    @SuppressWarnings("unchecked") // That is the type of the field.
    private Map<String, Logger> loggers() throws ReflectiveOperationException {
        Field map = factory.getClass().getDeclaredField("loggerMap");
        map.setAccessible(true);
        return (Map<String, Logger>) map.get(factory);
    }

    private static Field level(Logger logger) throws ReflectiveOperationException {
        Field field = logger.getClass().getDeclaredField("currentLogLevel");
        field.setAccessible(true);
        return field;
    }
}
