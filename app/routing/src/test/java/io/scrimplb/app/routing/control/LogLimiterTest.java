package io.scrimplb.app.routing.control;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.problem.Subject;
import io.scrimplb.app.platform.process.LogLimiter;
import io.scrimplb.app.platform.process.TestProblems;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.app.routing.registry.TestRoutes;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.slf4j.event.Level;
import org.slf4j.helpers.LegacyAbstractLogger;
import org.slf4j.helpers.MessageFormatter;

class LogLimiterTest {
    private static final Instant START = Instant.parse("2026-11-21T00:00:00Z");

    private final ListLogger log = new ListLogger();

    @Test
    void manyChangesAreAFewLinesAndACount() {
        RouteLog routes = new RouteLog(log);
        for (int i = 0; i < 500; i++) {
            routes.settle(List.of(application("a" + i)), START.plusMillis(20L * (i % 400)));
        }
        assertThat(log.lines).hasSize(LogLimiter.LINES);
        assertThat(routes.limiter().due()).contains(START.plus(LogLimiter.WINDOW));
        routes.limiter().tick(START.plus(LogLimiter.WINDOW));
        // 500 applications appeared and 499 of them disappeared.
        assertThat(log.lines)
                .hasSize(LogLimiter.LINES + 1)
                .last()
                .isEqualTo((999 - LogLimiter.LINES) + " more application changes are not shown");
    }

    @Test
    void changesOfProblemsAreBoundedToo() {
        ProblemTracker tracker = new ProblemTracker(log);
        for (int i = 0; i < 100; i++) {
            tracker.settle(List.of(TestProblems.of(Subject.application("a"), "refused " + i, START)), START);
        }
        assertThat(log.lines).hasSize(LogLimiter.LINES);
        tracker.settle(List.of(), START.plus(LogLimiter.WINDOW));
        assertThat(log.lines.get(LogLimiter.LINES)).contains("more problem changes are not shown");
        assertThat(log.lines).last().asString().startsWith("resolved: application a: refused 99");
    }

    @Test
    void nothingIsCountedBelowTheLimit() {
        LogLimiter limiter = new LogLimiter(log, "things");
        for (int i = 0; i < 100; i++) {
            assertThat(limiter.take(START.plus(Duration.ofSeconds(i)))).isTrue();
        }
        assertThat(limiter.due()).isEmpty();
        assertThat(log.lines).isEmpty();
    }

    @Test
    void aClockThatIsSetBackDoesNotSilenceTheLog() {
        LogLimiter limiter = new LogLimiter(log, "things");
        for (int i = 0; i < LogLimiter.LINES; i++) {
            limiter.take(START);
        }
        assertThat(limiter.take(START.minusSeconds(3600))).isTrue();
    }

    private static ApplicationStatus application(String name) {
        return new ApplicationStatus(name, "http", TestRoutes.of(":80 */"), List.of(), null);
    }

    /** Records all lines. */
    private static final class ListLogger extends LegacyAbstractLogger {
        private static final long serialVersionUID = 1;

        private final transient List<String> lines = new ArrayList<>();

        @Override
        public boolean isTraceEnabled() {
            return false;
        }

        @Override
        public boolean isDebugEnabled() {
            return false;
        }

        @Override
        public boolean isInfoEnabled() {
            return true;
        }

        @Override
        public boolean isWarnEnabled() {
            return true;
        }

        @Override
        public boolean isErrorEnabled() {
            return true;
        }

        @Override
        protected String getFullyQualifiedCallerName() {
            return ListLogger.class.getName();
        }

        @Override
        protected void handleNormalizedLoggingCall(
                Level level, org.slf4j.Marker marker, String message, Object[] arguments, Throwable thrown) {
            lines.add(MessageFormatter.basicArrayFormat(message, arguments));
        }
    }
}
