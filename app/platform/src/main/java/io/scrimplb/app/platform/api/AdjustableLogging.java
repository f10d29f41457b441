package io.scrimplb.app.platform.api;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.process.PlatformProblem;
import io.scrimplb.app.platform.process.Problems;
import io.scrimplb.app.platform.process.TaskFailures;
import io.scrimplb.io.FailureLog;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.ILoggerFactory;
import org.slf4j.Logger;
import org.slf4j.event.Level;
import org.slf4j.simple.SimpleLogger;
import org.slf4j.simple.SimpleLoggerFactory;
import org.slf4j.simple.SimpleServiceProvider;

/** Extends slf4j-simple so that {@link LogLevel} can override the level of Scrimp's own loggers, and so that failed tasks reach the status. Thread-safe. */
public final class AdjustableLogging extends SimpleServiceProvider {
    private final Factory factory = new Factory();

    @Override
    public ILoggerFactory getLoggerFactory() {
        return factory;
    }

    private static final class Factory extends SimpleLoggerFactory implements LogLevel.Adjustable, TaskFailures {
        private final Problems failures = new Problems();
        private volatile @Nullable Level override;

        @Override
        public void setOverride(@Nullable Level level) {
            override = level;
        }

        @Override
        public void taskFailed(String name, Throwable failure) {
            failures.report(PlatformProblem.TASK_FAILED.about(name, arg("error", FailureLog.describe(failure))));
        }

        @Override
        public List<Problem> problems() {
            return failures.recent(Instant.now());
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
