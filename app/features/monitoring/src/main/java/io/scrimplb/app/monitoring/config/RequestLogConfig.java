package io.scrimplb.app.monitoring.config;

import java.time.Duration;

/**
 * The settings of the request log.
 *
 * @param keep how long requests stay on disk; zero to write none
 */
public record RequestLogConfig(Duration keep) {
    /** The default, and the longest time that can be set. */
    public static final Duration WEEK = Duration.ofDays(7);
}
