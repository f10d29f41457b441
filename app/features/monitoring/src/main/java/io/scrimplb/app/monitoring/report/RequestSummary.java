package io.scrimplb.app.monitoring.report;

import io.scrimplb.app.monitoring.requests.TopValues.Value;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The requests of a period on all load balancers, as the API shows them.
 *
 * @param start the start of the first step
 * @param requests the number of requests in each step
 * @param top the most frequent values, by the {@linkplain Field#label name of their field}
 * @param estimated whether the counts in {@code top} are estimates
 * @param begins the time of the oldest request that any load balancer keeps
 */
public record RequestSummary(
        Instant since,
        Instant until,
        Instant start,
        long stepSeconds,
        List<Long> requests,
        List<Long> errors,
        List<Optional<Double>> p50Seconds,
        List<Optional<Double>> p95Seconds,
        Totals totals,
        Map<String, List<Value>> top,
        boolean estimated,
        Optional<Instant> begins) {
    public record Totals(long requests, long errors, Optional<Double> p50Seconds, Optional<Double> p95Seconds) {}
}
