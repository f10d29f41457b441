package io.scrimplb.app.monitoring.report;

import io.scrimplb.app.monitoring.requests.Field;
import io.scrimplb.app.monitoring.requests.Listing;
import io.scrimplb.app.monitoring.requests.LogQuery;
import io.scrimplb.app.monitoring.requests.RequestStore;
import io.scrimplb.app.monitoring.requests.SampledRequest;
import io.scrimplb.app.routing.status.ClusterEvent;
import io.scrimplb.app.routing.traffic.HighErrorRate;
import io.scrimplb.app.routing.traffic.HighErrorRate.Rates;
import io.scrimplb.app.routing.traffic.TrafficSample;
import io.scrimplb.app.routing.traffic.TrafficStats;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Watches each application's error rate in the {@link TrafficHistory} samples. Adds an event to the {@link EventLog}
 * when an application starts failing, and another when it recovers. Not thread-safe.
 */
public final class FailureEvents {
    static final String FAILING = "requests-failing";
    static final String RECOVERED = "requests-recovered";

    /**
     * The event kinds whose message is ignored when detecting duplicates. Load balancers describe the same outage
     * differently: one may report that 12 % of requests are failing, and another 15 %.
     */
    static final Set<String> KINDS = Set.of(FAILING, RECOVERED);

    /**
     * An application is reported as failing after four consecutive samples with a high error rate. Three are not
     * enough, because one short burst of errors can appear in three overlapping samples.
     */
    static final int SAMPLES_TO_BEGIN = 4;

    /**
     * The error rate threshold for recovery, as a fraction of the threshold for failure. Using two thresholds prevents
     * flapping.
     */
    private static final double RECOVERY_FACTOR = 1 / 3.0;
    /** Number of consecutive good samples, about half a minute, before recovery is reported. */
    static final int SAMPLES_TO_END = 8;

    /** How far back to look at sampled requests when determining the cause of failures. */
    private static final int RECENT_SECONDS = 60;

    private static final int RECENT_REQUESTS = 25;

    private static final class Condition {
        /**
         * Number of consecutive samples that suggest a change of state: bad samples while the application counts as
         * healthy, or good samples while it counts as failing.
         */
        private int samples;

        private Instant failingSince = Instant.MAX;

        boolean failing() {
            return failingSince != Instant.MAX;
        }
    }

    private final EventLog events;
    private final RequestStore requests;
    private final Map<String, Condition> conditions = new HashMap<>();

    /** @param requests provides the status codes of failed requests */
    public FailureEvents(EventLog events, RequestStore requests) {
        this.events = events;
        this.requests = requests;
    }

    /** @param figures the statistics of all applications in the sample */
    void evaluate(TrafficSample sample, Map<String, TrafficStats> figures, Instant now) {
        // Forget removed applications. Their removal is reported by a separate event.
        conditions.keySet().retainAll(figures.keySet());
        figures.forEach((name, stats) -> {
            Rates rates = Rates.of(stats).unwanted(stats.errorsPerSecond() == 0 ? Map.of() : sample.errors(name));
            Condition condition = conditions.get(name);
            if (condition == null) {
                if (rates.errors() < HighErrorRate.MIN_ERRORS) {
                    return;
                }
                condition = new Condition();
                conditions.put(name, condition);
            }
            double limit = condition.failing() ? RECOVERY_FACTOR : 1;
            boolean bad = rates.errors() >= limit * HighErrorRate.MIN_ERRORS
                    && rates.share() >= limit * HighErrorRate.FAILING;
            condition.samples = bad == condition.failing() ? 0 : condition.samples + 1;
            if (!condition.failing() && condition.samples == SAMPLES_TO_BEGIN) {
                condition.samples = 0;
                condition.failingSince = now;
                events.add(ClusterEvent.error(
                        FAILING, ClusterEvent.Target.ofApplication(name), text(rates.share()) + reason(name, sample)));
            } else if (condition.failing() && condition.samples == SAMPLES_TO_END) {
                Duration took = Duration.between(condition.failingSince, now);
                events.add(ClusterEvent.info(
                        RECOVERED,
                        ClusterEvent.Target.ofApplication(name),
                        "requests stopped failing after " + text(took)));
                condition.samples = 0;
                condition.failingSince = Instant.MAX;
            }
            if (!condition.failing() && condition.samples == 0) {
                conditions.remove(name);
            }
        });
    }

    private static String text(double share) {
        long percent = Math.round(100 * share);
        return percent == 100 ? "all requests are failing" : percent + " % of requests are failing";
    }

    static String text(Duration time) {
        return time.toMinutes() < 2 ? time.toSeconds() + " s" : time.toMinutes() + " min";
    }

    /**
     * Describes the most frequent recent failure, for example "with status 502". For an error generated by the load
     * balancer, the text also names the cause.
     */
    private String reason(String application, TrafficSample sample) {
        LogQuery failed = LogQuery.newest(LogQuery.Scope.FAILED, application, RECENT_SECONDS, RECENT_REQUESTS);
        Map<String, Long> responses = requests.listRecent(failed).stream()
                .map(Listing.Listed::request)
                .filter(SampledRequest::isHttp)
                .map(FailureEvents::text)
                .collect(Collectors.groupingBy(Function.identity(), Collectors.counting()));
        return responses.entrySet().stream()
                .max(Map.Entry.<String, Long>comparingByValue().thenComparing(Map.Entry.comparingByKey()))
                .map(Map.Entry::getKey)
                // No failed request was sampled recently, for example because the application uses raw TCP. Report the
                // most frequent cause in the error counters instead.
                .or(() -> sample.errors(application).entrySet().stream()
                        .filter(cause -> !cause.getKey().isByClient())
                        .max(Map.Entry.comparingByValue())
                        .map(cause -> ": " + cause.getKey().label()))
                .orElse("");
    }

    private static String text(SampledRequest request) {
        String cause = request.text(Field.ERROR).isEmpty() ? "" : " (" + request.text(Field.ERROR) + ")";
        return (request.status() == 0 ? " without a response" : " with status " + request.status()) + cause;
    }
}
