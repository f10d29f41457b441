package io.scrimplb.membership.transport;

import java.util.IllegalFormatException;
import org.jgroups.logging.CustomLogFactory;
import org.jgroups.logging.Log;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Forwards JGroups' log messages to SLF4J at reduced levels. For example, a warning is logged at DEBUG. The logger
 * names are unchanged.
 *
 * <p>JGroups logs many warnings and errors for routine events, such as a closed connection or a late response. Our own
 * classes log the state changes that matter.
 */
final class JGroupsLog implements Log {
    private final Logger logger;

    private JGroupsLog(Logger logger) {
        this.logger = logger;
    }

    static CustomLogFactory factory() {
        return new CustomLogFactory() {
            @Override
            public Log getLog(Class<?> type) {
                return new JGroupsLog(LoggerFactory.getLogger(type));
            }

            @Override
            public Log getLog(String category) {
                return new JGroupsLog(LoggerFactory.getLogger(category));
            }
        };
    }

    private void log(boolean important, String format, Object... args) {
        if (important ? !logger.isDebugEnabled() : !logger.isTraceEnabled()) {
            return;
        }
        String text;
        try {
            text = args.length == 0 ? format : String.format(format, args);
        } catch (IllegalFormatException e) {
            text = format;
        }
        if (important) {
            logger.debug(text);
        } else {
            logger.trace(text);
        }
    }

    @Override
    public boolean isFatalEnabled() {
        return logger.isDebugEnabled();
    }

    @Override
    public boolean isErrorEnabled() {
        return logger.isDebugEnabled();
    }

    @Override
    public boolean isWarnEnabled() {
        return logger.isDebugEnabled();
    }

    @Override
    public boolean isInfoEnabled() {
        return logger.isTraceEnabled();
    }

    @Override
    public boolean isDebugEnabled() {
        return logger.isTraceEnabled();
    }

    @Override
    public boolean isTraceEnabled() {
        return logger.isTraceEnabled();
    }

    @Override
    public void fatal(String msg) {
        log(true, msg);
    }

    @Override
    public void fatal(String format, Object... args) {
        log(true, format, args);
    }

    @Override
    public void fatal(String msg, Throwable throwable) {
        logger.debug(msg, throwable);
    }

    @Override
    public void error(String msg) {
        log(true, msg);
    }

    @Override
    public void error(String format, Object... args) {
        log(true, format, args);
    }

    @Override
    public void error(String msg, Throwable throwable) {
        logger.debug(msg, throwable);
    }

    @Override
    public void warn(String msg) {
        log(true, msg);
    }

    @Override
    public void warn(String format, Object... args) {
        log(true, format, args);
    }

    @Override
    public void warn(String msg, Throwable throwable) {
        logger.debug(msg, throwable);
    }

    @Override
    public void info(String msg) {
        log(false, msg);
    }

    @Override
    public void info(String format, Object... args) {
        log(false, format, args);
    }

    @Override
    public void debug(String msg) {
        log(false, msg);
    }

    @Override
    public void debug(String format, Object... args) {
        log(false, format, args);
    }

    @Override
    public void debug(String msg, Throwable throwable) {
        logger.trace(msg, throwable);
    }

    @Override
    public void trace(Object msg) {
        log(false, String.valueOf(msg));
    }

    @Override
    public void trace(String msg) {
        log(false, msg);
    }

    @Override
    public void trace(String format, Object... args) {
        log(false, format, args);
    }

    @Override
    public void trace(String msg, Throwable throwable) {
        logger.trace(msg, throwable);
    }

    @Override
    public void setLevel(String level) {
        // Ignored, because the level comes from the SLF4J configuration.
    }

    @Override
    public String getLevel() {
        return logger.isTraceEnabled() ? "trace" : logger.isDebugEnabled() ? "warn" : "off";
    }
}
