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
 * The level of this program's own log lines, which can be changed for a while. Those of libraries stay as they are: Netty's show what clients
 * send. Thread-safe.
 *
 * <p>SLF4J can only read levels, so this class sets the fields of slf4j-simple in which they are.
 */
public final class LogLevel {
    /** Loggers that are created later look for their level in the property with their longest prefix. */
    private static final String PROPERTY = "org.slf4j.simpleLogger.log.";

    private static final String OWN = "io.scrimplb";
    private static final Logger log = LoggerFactory.getLogger(LogLevel.class);

    private final ILoggerFactory factory;
    /** The levels before the first change; empty while there is none. */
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

    /** The lowest level that is logged now. */
    public synchronized Level current() {
        for (Level level : new Level[] {Level.TRACE, Level.DEBUG, Level.INFO, Level.WARN}) {
            if (log.isEnabledForLevel(level)) {
                return level;
            }
        }
        return Level.ERROR;
    }

    /** When the last change ends by itself; empty if nothing is changed. */
    public synchronized Optional<Instant> end() {
        return end;
    }

    /**
     * Changes the level.
     *
     * @param time after which the level is as before, positive
     * @return false if the log has another implementation, as in tests of other programs
     */
    public synchronized boolean set(Level level, Duration time) {
        Instant over = Instant.now().plus(time);
        try {
            for (Logger logger : loggers().values()) {
                if (logger.getName().startsWith(OWN)) {
                    Field field = level(logger);
                    // A logger that was created during an earlier change never had the usual level.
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

    /** Ends a change before its time, and logs that. */
    public synchronized void reset() {
        if (end.isPresent()) {
            restore();
            log.info("restored the previous log level");
        }
    }

    /** Ends a change before its time. */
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
