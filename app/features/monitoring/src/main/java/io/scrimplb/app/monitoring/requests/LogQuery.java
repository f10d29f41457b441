package io.scrimplb.app.monitoring.requests;

import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * Selects requests. A request belongs to the time at which it ended.
 *
 * @param withinSeconds the maximum time since a request ended, or 0 for no limit. It is relative because the clocks of
 *     load balancers differ
 * @param values the exact text that each of these fields must have. A status may also be a class, such as {@code 4xx}
 * @param filter a substring of the URL, method, client address, request ID or endpoint label; empty to match everything
 * @param limit the number of requests, or of top values of each field, from 1 to {@link #MAX_LIMIT}
 * @param clients whether the caller may see who sent a request. If not, the filter ignores client addresses
 */
public record LogQuery(
        Scope scope,
        Period period,
        int withinSeconds,
        Map<Field, String> values,
        String filter,
        int limit,
        boolean clients) {
    public static final int MAX_LIMIT = 1_000;

    /** Selects requests by their severity. */
    public enum Scope {
        ALL,
        FAILED,
        SLOW,
        /** The valid HTTP requests that failed or were slow. */
        TROUBLE,
        UNROUTED
    }

    /** A time from {@code sinceMillis} up to but not including {@code untilMillis}, both since the epoch. */
    public record Period(long sinceMillis, long untilMillis) {
        public static final Period ALWAYS = new Period(0, Long.MAX_VALUE);

        private static final long MINUTE_MILLIS = TimeUnit.MINUTES.toMillis(1);

        /** A period of up to six hours is divided into minutes, and a longer one into steps of five minutes. */
        public long stepMillis() {
            return untilMillis - sinceMillis <= TimeUnit.HOURS.toMillis(6) ? MINUTE_MILLIS : 5 * MINUTE_MILLIS;
        }

        /** Returns the start of the first step. Steps are counted from the epoch, so all load balancers agree on them. */
        public long firstStepMillis() {
            return sinceMillis - sinceMillis % stepMillis();
        }

        public int steps() {
            return Math.toIntExact((untilMillis - 1 - firstStepMillis()) / stepMillis() + 1);
        }
    }

    /** @throws IllegalArgumentException if a number is out of range */
    public LogQuery {
        if (limit < 1 || limit > MAX_LIMIT || withinSeconds < 0) {
            throw new IllegalArgumentException(
                    "'limit' must be between 1 and " + MAX_LIMIT + ", and 'within' must be a number of seconds");
        }
        values = Collections.unmodifiableMap(new TreeMap<>(values));
    }

    /** Returns a query for the newest requests of an application, or of all if its name is empty, without their clients. */
    public static LogQuery newest(Scope scope, String application, int withinSeconds, int limit) {
        Map<Field, String> values = application.isEmpty() ? Map.of() : Map.of(Field.APPLICATION, application);
        return new LogQuery(scope, Period.ALWAYS, withinSeconds, values, "", limit, false);
    }
}
