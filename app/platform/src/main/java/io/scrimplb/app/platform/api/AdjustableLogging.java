package io.scrimplb.app.platform.api;

import org.jspecify.annotations.Nullable;
import org.slf4j.ILoggerFactory;
import org.slf4j.Logger;
import org.slf4j.event.Level;
import org.slf4j.simple.SimpleLogger;
import org.slf4j.simple.SimpleLoggerFactory;
import org.slf4j.simple.SimpleServiceProvider;

/** Extends slf4j-simple so that {@link LogLevel} can override the level of Scrimp's own loggers. Thread-safe. */
public final class AdjustableLogging extends SimpleServiceProvider {
    private final Factory factory = new Factory();

    @Override
    public ILoggerFactory getLoggerFactory() {
        return factory;
    }

    private static final class Factory extends SimpleLoggerFactory implements LogLevel.Adjustable {
        private volatile @Nullable Level override;

        @Override
        public void setOverride(@Nullable Level level) {
            override = level;
        }

        @Override
        protected Logger createLogger(String name) {
            if (!name.startsWith("io.scrimplb")) {
                return super.createLogger(name);
            }
            return new SimpleLogger(name) {
                private static final long serialVersionUID = 1;

                @Override
                protected boolean isLevelEnabled(int level) {
                    Level lowest = override;
                    return lowest == null ? super.isLevelEnabled(level) : level >= lowest.toInt();
                }
            };
        }
    }
}
