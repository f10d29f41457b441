package io.scrimplb.app.monitoring.report;

import io.scrimplb.app.monitoring.accesslog.RequestSampler;
import io.scrimplb.app.monitoring.accesslog.SampledRequest;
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
 * Writes to the {@link EventLog} when an application begins to fail requests, and when that ends. It looks at each sample of the
 * {@link TrafficHistory}. The limit for the end is lower than that for the beginning, so that an application near the limit does not fill
 * the log. Not thread-safe.
 */
public final class FailureEvents {
    static final String FAILING = "requests-failing";
    static final String RECOVERED = "requests-recovered";

    /** These contain figures that differ between load balancers, although they tell the same. */
    static final Set<String> KINDS = Set.of(FAILING, RECOVERED);

    /** Rates cover up to 9 seconds, so errors of one moment are in three samples at most. */
    static final int SAMPLES_TO_BEGIN = 4;

    /** It ends at this part of both limits, */
    private static final double CALM = 1 / 3.0;
    /** and after this number of samples: half a minute. */
    static final int SAMPLES_TO_END = 8;

    /** Older requests say nothing about the reason. */
    private static final Duration RECENT = Duration.ofMinutes(1);

    private static final class Condition {
        /** Samples in succession that speak against the present state. */
        private int samples;

        private Instant failingSince = Instant.MAX;

        boolean failing() {
            return failingSince != Instant.MAX;
        }
    }

    private final EventLog events;
    private final RequestSampler sampler;
    private final Map<String, Condition> conditions = new HashMap<>();

    /** @param sampler tells with which status requests fail */
    public FailureEvents(EventLog events, RequestSampler sampler) {
        this.events = events;
        this.sampler = sampler;
    }

    /** @param figures of all applications in the sample */
    void evaluate(TrafficSample sample, Map<String, TrafficStats> figures, Instant now) {
        // What is gone has an event of its own.
        conditions.keySet().retainAll(figures.keySet());
        figures.forEach((name, of) -> {
            Rates rates = Rates.of(of).unwanted(of.errorsPerSecond() == 0 ? Map.of() : sample.errors(name));
            Condition condition = conditions.get(name);
            if (condition == null) {
                if (rates.errors() < HighErrorRate.FEWEST) {
                    return;
                }
                condition = new Condition();
                conditions.put(name, condition);
            }
            double limit = condition.failing() ? CALM : 1;
            boolean bad =
                    rates.errors() >= limit * HighErrorRate.FEWEST && rates.share() >= limit * HighErrorRate.FAILING;
            condition.samples = bad == condition.failing() ? 0 : condition.samples + 1;
            if (!condition.failing() && condition.samples == SAMPLES_TO_BEGIN) {
                condition.samples = 0;
                condition.failingSince = now;
                events.add(ClusterEvent.error(
                        FAILING,
                        ClusterEvent.Target.ofApplication(name),
                        text(rates.share()) + reason(name, sample, now)));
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

    private static String text(Duration time) {
        return time.toMinutes() < 2 ? time.toSeconds() + " s" : time.toMinutes() + " min";
    }

    /** The most frequent status of the last failures, with the cause if the load balancer itself answered. */
    private String reason(String application, TrafficSample sample, Instant now) {
        Map<String, Long> responses = sampler.latest(application).stream()
                .filter(request -> !request.slow() && request.time().isAfter(now.minus(RECENT)))
                .map(FailureEvents::text)
                .collect(Collectors.groupingBy(Function.identity(), Collectors.counting()));
        return responses.entrySet().stream()
                .max(Map.Entry.<String, Long>comparingByValue().thenComparing(Map.Entry.comparingByKey()))
                .map(Map.Entry::getKey)
                // Connections without requests have no status.
                .or(() -> sample.errors(application).entrySet().stream()
                        .filter(cause -> !cause.getKey().isByClient())
                        .max(Map.Entry.comparingByValue())
                        .map(cause -> ": " + cause.getKey().label()))
                .orElse("");
    }

    private static String text(SampledRequest request) {
        String cause = request.error() == null ? "" : " (" + request.error() + ")";
        return (request.status() == 0 ? " without a response" : " with status " + request.status()) + cause;
    }
}
