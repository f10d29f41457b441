package io.scrimplb.app.routing.local.server;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.Subject;
import io.scrimplb.app.platform.process.LogLimiter;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds an application's current problem. The problem can change with every request, so logging is limited to once a
 * minute. Thread-safe; the last change wins.
 */
public final class ApplicationProblem {

    private static final Logger log = LoggerFactory.getLogger(ApplicationProblem.class);

    private final String application;
    private final BooleanSupplier held;
    private final LogLimiter limiter;

    private volatile Optional<Problem> present = Optional.empty();

    /**
     * @param held returns true while the application is stopped on purpose. New problems are ignored during that time
     */
    public ApplicationProblem(String application, BooleanSupplier held) {
        this.held = held;
        this.application = application;
        this.limiter = new LogLimiter(log, "problems of application " + application, 1, Duration.ofMinutes(1));
    }

    /**
     * Replaces the application's current problem with {@code found}. Does nothing while the application has been
     * stopped on purpose, since failures are then expected.
     */
    public void set(Problem found) {
        Problem problem = found.withSubject(Subject.application(application));
        if (held.getAsBoolean() || present.equals(Optional.of(problem))) {
            return;
        }
        present = Optional.of(problem);
        if (limiter.take(Instant.now())) {
            log.warn("application {}: {}", application, problem.details());
        }
    }

    public void clear() {
        present = Optional.empty();
    }

    /** Returns the current problem. May be called from any thread. */
    public Optional<Problem> get() {
        return present;
    }
}
