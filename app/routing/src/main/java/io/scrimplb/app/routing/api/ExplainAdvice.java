package io.scrimplb.app.routing.api;

import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.Subject;
import io.scrimplb.app.model.schema.Suggestion;
import io.scrimplb.app.platform.config.file.TimeLimitedReader;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.app.routing.planner.InheritedFilter;
import io.scrimplb.app.routing.registry.RegistryStatus;
import io.scrimplb.app.routing.status.Status;
import io.scrimplb.membership.Claims;
import io.scrimplb.proxy.explain.Explanation;
import io.scrimplb.proxy.explain.HypotheticalRequest;
import io.scrimplb.proxy.filter.ClosedFilter;
import io.scrimplb.seed.address.HostLookup;
import java.io.IOException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Supplements the proxy's explanation of a request with hints about misspelled host names, known application problems
 * and missing DNS records. Thread-safe.
 */
final class ExplainAdvice {
    /** DNS timeout, which is short so that a slow name server does not keep the user waiting. */
    private static final Duration LOOKUP_LIMIT = Duration.ofSeconds(1);

    /** Maximum number of concurrent lookups. An unresponsive name server blocks a thread for 10 s or more. */
    private static final int MAX_LOOKUPS = 8;

    private static final int MAX_PROBLEMS = 5;

    private final TimeLimitedReader lookups;
    private final Supplier<Status> status;
    private final Supplier<RegistryStatus> registry;
    private final HostLookup lookup;

    ExplainAdvice(Supplier<Status> status, Supplier<RegistryStatus> registry, HostLookup lookup) {
        this(status, registry, lookup, LOOKUP_LIMIT);
    }

    ExplainAdvice(Supplier<Status> status, Supplier<RegistryStatus> registry, HostLookup lookup, Duration lookupLimit) {
        this.lookups = new TimeLimitedReader(lookupLimit, MAX_LOOKUPS);
        this.registry = registry;
        this.status = status;
        this.lookup = lookup;
    }

    /** Returns hints about the request as complete sentences, each with a suggested fix. */
    List<String> about(HypotheticalRequest request, Explanation explained) {
        List<String> advice = new ArrayList<>();
        Status now = status.get();
        Optional<String> application = explained.upstream().map(Explanation.UpstreamStep::application);
        if (application.isEmpty() && explained.advice().isEmpty()) {
            similar(request.host(), now.applications()).ifPresent(advice::add);
        }
        if (explained.filters().stream().anyMatch(filter -> filter.name().equals(ClosedFilter.NAME))) {
            registry.get().closedRoutes().stream()
                    .filter(closed -> Claims.covers(closed.host(), request.host()))
                    .limit(MAX_PROBLEMS)
                    .forEach(closed -> advice.add(closed.description()));
        }
        application
                .flatMap(name -> InheritedFilter.describe(name, registry.get().inheritedBy(name)))
                .ifPresent(sentence -> advice.add(sentence + "."));
        now.problems().stream()
                .filter(problem -> application.isPresent()
                        ? problem.subject().equals(Subject.application(application.get()))
                                || (!explained.isServed() && mentions(problem, application.get()))
                        : mentions(problem, request.host()) || mentions(problem, Integer.toString(request.port())))
                .limit(MAX_PROBLEMS)
                .forEach(problem -> advice.add("Known problem: " + problem.sentence()));
        if (hasNoAddress(request.host())) {
            advice.add(request.host()
                    + " has no address in DNS, so most clients cannot find it. Add a record that points to the load"
                    + " balancer.");
        }
        return advice;
    }

    /**
     * Returns whether the problem or one of its causes mentions {@code name} as a whole word, either in its subject or
     * in a value inserted into its message.
     */
    private static boolean mentions(Problem problem, String name) {
        return Stream.concat(Stream.of(problem.subject().name()), problem.arguments().values().stream())
                        .flatMap(value -> Stream.of(value.split("[^A-Za-z0-9._*-]+")))
                        .anyMatch(name::equalsIgnoreCase)
                || problem.causes().stream().anyMatch(cause -> mentions(cause, name));
    }

    private static Optional<String> similar(String host, List<ApplicationStatus> applications) {
        Map<String, String> byHost = new TreeMap<>();
        for (ApplicationStatus application : applications) {
            for (Route route : application.routes()) {
                if (route.host().indexOf('.') > 0) {
                    byHost.putIfAbsent(route.host(), application.name());
                }
            }
        }
        return Suggestion.closest(host, byHost.keySet())
                .filter(found -> !found.equalsIgnoreCase(host))
                .map(found -> "Did you mean " + found + "? " + byHost.get(found) + " is served there.");
    }

    private boolean hasNoAddress(String host) {
        if (host.matches("[0-9.]+|\\[.*") || host.equals("localhost") || host.endsWith(".localhost")) {
            return false;
        }
        try {
            return lookups.read(() -> lookup.resolve(host)).length == 0;
        } catch (UnknownHostException e) {
            return true;
        } catch (IOException e) {
            // The lookup itself failed, for example by timing out. The host may well have an address, so do not report
            // it as having none.
            return false;
        }
    }
}
