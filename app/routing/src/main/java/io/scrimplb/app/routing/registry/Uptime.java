package io.scrimplb.app.routing.registry;

import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Stream;

/** A point in time on the monotonic clock. Changes to the system time do not affect it. */
record Uptime(Duration sinceStart) implements Comparable<Uptime> {
    static final Uptime START = new Uptime(Duration.ZERO);

    Uptime plus(Duration duration) {
        return new Uptime(sinceStart.plus(duration));
    }

    boolean isBefore(Uptime other) {
        return compareTo(other) < 0;
    }

    @Override
    public int compareTo(Uptime other) {
        return sinceStart.compareTo(other.sinceStart);
    }

    @SafeVarargs
    static Optional<Uptime> earliest(Optional<Uptime>... times) {
        return Stream.of(times).flatMap(Optional::stream).min(Comparator.naturalOrder());
    }
}
