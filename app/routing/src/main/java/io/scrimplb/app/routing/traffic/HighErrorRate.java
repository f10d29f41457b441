package io.scrimplb.app.routing.traffic;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.app.routing.planner.EndpointStatus;
import io.scrimplb.proxy.telemetry.ErrorCause;
import io.scrimplb.proxy.telemetry.RecentPeriod;
import io.scrimplb.proxy.telemetry.StatusClass;
import io.scrimplb.proxy.telemetry.TrafficCounters;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;

/** Finds applications whose clients get errors although endpoints pass their checks. Not thread-safe. */
public final class HighErrorRate {
    /** The fraction of failed requests at which an application is reported as failing. */
    public static final double FAILING = 0.03;

    /** Minimum number of errors per second for an application to be reported as failing. */
    public static final double MIN_ERRORS = 0.2;

    /** The minimum number of recent errors before an application is first reported as failing. */
    static final int FIRST_ERRORS = 3;

    /**
     * How long a high error rate stays on the problem list after traffic stops. Without requests, there is no way to
     * tell whether the application has recovered.
     */
    static final Duration RETENTION = Duration.ofMinutes(1);

    /**
     * How long to ignore an application's error rate after an outage. During this time, the rate still reflects the
     * outage.
     */
    static final Duration AFTER_OUTAGE = Duration.ofSeconds(10);

    /** An endpoint is blamed only if it causes at least this fraction of the application's errors. */
    private static final double BLAMED = 0.8;

    /**
     * The error rate above which a single endpoint can be reported as failing. This catches one bad endpoint in an
     * otherwise healthy application.
     */
    private static final double ENDPOINT_ERROR_LIMIT = 0.1;

    /**
     * An endpoint is blamed for errors only if the other endpoints get enough traffic for a fair comparison. This
     * constant is their minimum combined fraction of all requests.
     */
    private static final double COMPARED = 0.1;

    /** An endpoint is blamed only if its failure rate is at least three times that of the other endpoints. */
    private static final double WORSE = 3;

    /** Requests and errors per second. */
    public record Rates(double requests, double errors) {
        public static Rates of(TrafficStats figures) {
            return new Rates(figures.requestsPerSecond(), figures.errorsPerSecond());
        }

        /** Returns the rates without the intentional errors caused by maintenance. */
        public Rates unwanted(Map<ErrorCause, Double> causes) {
            return new Rates(requests, errors - causes.getOrDefault(ErrorCause.MAINTENANCE, 0.0));
        }

        public double share() {
            return requests > 0 ? Math.min(1, errors / requests) : 0;
        }
    }

    private record Found(Problem problem, long nanos) {}

    private final TrafficCounters traffic;
    private final Map<String, Long> lastDown = new HashMap<>();
    private Map<String, Found> present = Map.of();

    public HighErrorRate(TrafficCounters traffic) {
        this.traffic = traffic;
    }

    /**
     * Finds the applications whose error rate is too high.
     *
     * @param down the names of applications that are already reported as down; these are skipped
     * @param to receives each application found and its problem
     */
    public void find(
            List<ApplicationStatus> applications,
            Set<String> down,
            long nowNanos,
            BiConsumer<ApplicationStatus, Problem> to) {
        down.forEach(name -> lastDown.put(name, nowNanos));
        lastDown.values().removeIf(nanos -> nowNanos - nanos > AFTER_OUTAGE.toNanos());
        Set<String> suspects = new HashSet<>(present.keySet());
        traffic.requests().stream()
                .filter(counters -> counters.recent(StatusClass.SERVER_ERROR, nowNanos) > 0)
                .forEach(counters -> suspects.add(counters.application()));
        traffic.endpoints().stream()
                .filter(counters -> counters.recentFailures(nowNanos) > 0)
                .forEach(counters -> suspects.add(counters.application()));
        suspects.removeAll(lastDown.keySet());
        Map<String, Found> before = present;
        present = new HashMap<>();
        if (suspects.isEmpty()) {
            return;
        }
        TrafficSample sample = new TrafficSample(traffic, nowNanos, suspects::contains);
        for (ApplicationStatus application : applications) {
            String name = application.name();
            if (suspects.contains(name)) {
                Found known = before.get(name);
                Rates rates = Rates.of(sample.application(name, 0));
                boolean enough = known != null
                        || Math.round(rates.errors() * RecentPeriod.RATE.seconds(nowNanos)) >= FIRST_ERRORS;
                Function<EndpointStatus, Rates> ofEndpoint =
                        endpoint -> Rates.of(sample.endpoint(name, endpoint.address()));
                judge(application, rates, sample.errors(name), ofEndpoint)
                        .filter(problem -> enough)
                        .map(problem -> known != null && keepsBlame(known.problem(), problem, application, ofEndpoint)
                                ? known.problem()
                                : problem)
                        .map(problem -> new Found(problem, nowNanos))
                        .or(() -> Optional.ofNullable(known)
                                .filter(last -> (rates.requests() == 0 || rates.share() == 1)
                                        && nowNanos - last.nanos() < RETENTION.toNanos()))
                        .ifPresent(found -> {
                            present.put(name, found);
                            to.accept(application, found.problem());
                        });
            }
        }
    }

    /**
     * Returns whether an error rate warning should keep naming the same endpoint. When traffic drops, there may be too
     * few requests to single out that endpoint again. We keep naming it as long as it is the only one with errors.
     *
     * @param before the previous warning
     * @param now the new warning
     */
    static boolean keepsBlame(
            Problem before, Problem now, ApplicationStatus application, Function<EndpointStatus, Rates> rates) {
        return now.endpoint().isEmpty()
                && application.endpoints().stream()
                        .filter(endpoint -> rates.apply(endpoint).errors() > 0)
                        .map(EndpointStatus::address)
                        .toList()
                        .equals(List.of(before.endpoint()));
    }

    /**
     * Returns a problem if the error rate is too high. The message contains no figures, so it is the same over time and
     * on all load balancers.
     */
    static Optional<Problem> judge(
            ApplicationStatus application,
            Rates all,
            Map<ErrorCause, Double> causes,
            Function<EndpointStatus, Rates> rates) {
        // Visitors who give up are reported as a slow application, once that has lasted.
        Rates unwanted = new Rates(
                all.requests(), all.unwanted(causes).errors() - causes.getOrDefault(ErrorCause.NO_ANSWER, 0.0));
        Optional<EndpointStatus> blamed = blamed(application.endpoints(), rates);
        boolean endpointFailing = blamed.filter(
                        endpoint -> rates.apply(endpoint).share() > ENDPOINT_ERROR_LIMIT)
                .isPresent();
        // Report nothing if the failing endpoint has just been taken out of service. The problem is solved, although
        // the rates still include that endpoint's errors.
        boolean alreadyEjected = blamed.filter(endpoint -> !endpoint.serves()).isPresent();
        if (unwanted.errors() < MIN_ERRORS || alreadyEjected || (unwanted.share() < FAILING && !endpointFailing)) {
            return Optional.empty();
        }
        String name = application.name();
        boolean others =
                application.endpoints().stream().filter(EndpointStatus::serves).count() > 1;
        RoutingProblem ofEndpoint =
                others ? RoutingProblem.ERRORS_FROM_ENDPOINT : RoutingProblem.ERRORS_FROM_LAST_ENDPOINT;
        Problem problem = blamed.map(endpoint -> ofEndpoint
                        .about(name, arg("endpoint", endpoint.label()))
                        .withEndpoint(endpoint.address()))
                .or(() -> causes.entrySet().stream()
                        // Find the most frequent cause. Ignore maintenance and routine client mistakes, such as a
                        // missing password.
                        .filter(cause -> cause.getKey() != ErrorCause.MAINTENANCE
                                && cause.getKey() != ErrorCause.NO_ANSWER
                                && !cause.getKey().isByClient())
                        .max(Map.Entry.comparingByValue())
                        .map(cause -> codeOf(cause.getKey())
                                .about(name, arg("cause", cause.getKey().label()))))
                .orElse(RoutingProblem.ERRORS_FROM_APPLICATION.about(name));
        return Optional.of(
                problem.withSeverity(unwanted.share() < FAILING ? Problem.Severity.WARNING : Problem.Severity.ERROR));
    }

    private static RoutingProblem codeOf(ErrorCause cause) {
        return switch (cause) {
            case UPSTREAM_RESET, BAD_RESPONSE -> RoutingProblem.RESPONSES_INVALID;
            case UPSTREAM_TIMEOUT -> RoutingProblem.RESPONSES_TIMED_OUT;
            case OVERLOADED -> RoutingProblem.APPLICATION_OVERLOADED;
            default -> RoutingProblem.REQUESTS_NOT_FORWARDED;
        };
    }

    /** Returns the endpoint that causes nearly all errors, provided that other endpoints are working. */
    private static Optional<EndpointStatus> blamed(
            List<EndpointStatus> endpoints, Function<EndpointStatus, Rates> rates) {
        double requests =
                endpoints.stream().map(rates).mapToDouble(Rates::requests).sum();
        double errors = endpoints.stream().map(rates).mapToDouble(Rates::errors).sum();
        return endpoints.stream()
                .max(Comparator.comparingDouble(
                        endpoint -> rates.apply(endpoint).errors()))
                .filter(worst -> {
                    Rates own = rates.apply(worst);
                    Rates others = new Rates(requests - own.requests(), errors - own.errors());
                    return errors > 0
                            && own.errors() >= BLAMED * errors
                            && others.requests() > 0
                            && others.requests() >= COMPARED * requests
                            && own.share() >= WORSE * others.share();
                });
    }
}
