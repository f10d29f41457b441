package io.scrimplb.app.files.server;

import io.scrimplb.app.model.problem.Problem;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Logs why a site refuses to serve a symlink or directory. Each distinct message is logged once per {@code PERIOD}, so
 * repeated requests neither flood the log nor crowd out other messages. Thread-safe.
 */
final class RefusalLog implements Consumer<Problem> {
    static final Duration PERIOD = Duration.ofMinutes(1);
    static final int MAX_LINES_PER_PERIOD = 20;

    private final InstantSource clock;
    private final Consumer<String> log;
    private final Set<String> logged = new HashSet<>();
    private Instant periodEnd = Instant.MIN;

    RefusalLog(InstantSource clock, Consumer<String> log) {
        this.clock = clock;
        this.log = log;
    }

    @Override
    public synchronized void accept(Problem refusal) {
        Instant now = clock.instant();
        if (!now.isBefore(periodEnd)) {
            logged.clear();
            periodEnd = now.plus(PERIOD);
        }
        if (logged.size() < MAX_LINES_PER_PERIOD && logged.add(refusal.details())) {
            log.accept(refusal.details());
        }
    }
}
