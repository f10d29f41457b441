package io.scrimplb.app.monitoring.doctor;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.Subject;
import io.scrimplb.app.monitoring.catalogue.DoctorFinding;
import io.scrimplb.app.routing.EndpointProblems;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.app.routing.planner.EndpointStatus;
import io.scrimplb.proxy.telemetry.EndpointFact;
import io.scrimplb.proxy.transport.Prober;
import io.scrimplb.proxy.transport.Prober.Result;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds endpoints that do not accept connections and are not yet in the problem list. Stateless. */
final class EndpointCheck {
    static final String NAME = "applications";

    /**
     * Maximum number of endpoints to probe. It keeps the worst-case duration at 6 seconds, below the timeout of {@code
     * scrimp doctor}.
     */
    private static final int MAX_ENDPOINTS = 4 * Prober.PARALLEL;
    /** The connect timeout, which allows for one retransmission after 1 s. */
    static final Duration CONNECT_TIMEOUT = Duration.ofMillis(1_500);

    private EndpointCheck() {}

    /**
     * Connects to all endpoints that have a TCP port.
     *
     * @param reported names of the applications that have a known problem; they are not reported again
     */
    static List<Problem> run(List<ApplicationStatus> applications, Set<String> reported, Duration timeout) {
        if (applications.isEmpty()) {
            return List.of(DoctorFinding.NO_APPLICATIONS.of());
        }
        List<Problem> findings = connect(
                applications.stream()
                        .filter(application -> !application.isUdp())
                        .toList(),
                reported,
                timeout);
        notAsked(applications.stream().filter(ApplicationStatus::isUdp).map(ApplicationStatus::name), reported)
                .ifPresent(findings::add);
        return findings;
    }

    /**
     * Returns a note that the UDP applications could not be tested, because UDP has no connections. Returns empty if
     * there are no applications to mention.
     *
     * @param udp the names of the UDP applications
     * @param reported applications with a known problem, which are left out of the note
     */
    static Optional<Problem> notAsked(Stream<String> udp, Set<String> reported) {
        String names = udp.filter(name -> !reported.contains(name))
                .distinct()
                .sorted()
                .limit(10)
                .collect(Collectors.joining(", "));
        return names.isEmpty()
                ? Optional.empty()
                : Optional.of(DoctorFinding.UDP_APPLICATIONS_NOT_VERIFIED.of(arg("applications", names)));
    }

    private static List<Problem> connect(List<ApplicationStatus> applications, Set<String> reported, Duration timeout) {
        Map<InetSocketAddress, String> tried = new LinkedHashMap<>();
        Map<String, Result> results = new LinkedHashMap<>();
        for (ApplicationStatus application : applications) {
            for (EndpointStatus endpoint : application.endpoints()) {
                InetSocketAddress address = endpoint.socketAddress();
                if (address == null || endpoint.isHeld()) {
                    results.put(endpoint.address(), Result.LISTENING);
                    continue;
                }
                if (endpoint.facts().containsKey(EndpointFact.SLEEPING)) {
                    // Do not probe a sleeping application that failed to start. That failure is already reported as a
                    // problem.
                    continue;
                }
                if (!endpoint.isOutOfService() && (endpoint.isInTunnel() || endpoint.isLocalTarget())) {
                    results.put(endpoint.address(), Result.LISTENING);
                } else if (!endpoint.isOutOfService() && tried.size() < MAX_ENDPOINTS) {
                    tried.put(address, endpoint.address());
                }
            }
        }
        Prober.probeAll(tried.keySet(), timeout)
                .forEach((address, result) -> results.put(tried.getOrDefault(address, ""), result));
        List<Problem> findings = new ArrayList<>();
        applications.forEach(application -> evaluate(application, results, reported, findings));
        long healthy = count(applications, results, EnumSet.of(Result.LISTENING));
        if (healthy > 0) {
            // Count the applications that should be up, leaving out those deliberately taken out of service.
            long all = count(applications, results, EnumSet.allOf(Result.class))
                    + applications.stream()
                            .filter(application -> application.endpoints().isEmpty())
                            .count();
            boolean held = applications.stream()
                    .flatMap(application -> application.endpoints().stream())
                    .anyMatch(EndpointStatus::isHeld);
            findings.add(
                    0,
                    (held ? DoctorFinding.APPLICATIONS_LISTENING_OR_ASLEEP : DoctorFinding.APPLICATIONS_LISTENING)
                            .of(arg("count", healthy), arg("total", all)));
        }
        return findings;
    }

    /**
     * Returns the result of the endpoint's connection test, or null if untested.
     *
     * <p>Connecting to a tunnel can succeed even when the application behind it is down. If the proxy has ejected such
     * an endpoint, we report {@code REFUSED} regardless of the test.
     */
    private static @Nullable Result result(EndpointStatus endpoint, Map<String, Result> results) {
        Result found = results.get(endpoint.address());
        return found != null
                        && !endpoint.isHeld()
                        && (endpoint.isInTunnel() || endpoint.isLocalTarget())
                        && endpoint.facts().containsKey(EndpointFact.EJECTED)
                ? Result.REFUSED
                : found;
    }

    /** Counts the applications that have an endpoint with one of the given results. */
    private static long count(
            List<ApplicationStatus> applications, Map<String, Result> results, EnumSet<Result> wanted) {
        return applications.stream()
                .filter(application -> application.endpoints().stream()
                        .map(endpoint -> result(endpoint, results))
                        .anyMatch(result -> result != null && wanted.contains(result)))
                .count();
    }

    private static void evaluate(
            ApplicationStatus application, Map<String, Result> results, Set<String> reported, List<Problem> to) {
        String name = application.name();
        if (reported.contains(name)) {
            return;
        }
        for (EndpointStatus endpoint : application.endpoints()) {
            Result result = result(endpoint, results);
            InetSocketAddress address = endpoint.socketAddress();
            if (address != null && result != null && result != Result.LISTENING && !endpoint.isOutOfService()) {
                to.add(EndpointProblems.unreachable(name, endpoint.label(), address, false, result == Result.REFUSED));
            }
        }
    }

    /** Returns the names of the applications that have a problem. */
    static Set<String> troubled(List<Problem> problems) {
        return problems.stream()
                .map(Problem::subject)
                .filter(Subject::isApplication)
                .map(Subject::name)
                .collect(Collectors.toSet());
    }

    /**
     * Checks an application that has just been changed.
     *
     * @param known its problems. Failed connections among them may date from before the change, so they are tried again
     */
    static List<Problem> runAfterChange(List<ApplicationStatus> application, List<Problem> known) {
        List<Problem> findings = new ArrayList<>(run(application, Set.of(), CONNECT_TIMEOUT));
        if (findings.stream().noneMatch(Problem::isError)) {
            known.stream()
                    .filter(problem -> problem.state().equals(Problem.DOWN)
                            && problem.causes().stream().noneMatch(EndpointProblems::isUnreachable))
                    .forEach(findings::add);
        }
        return findings;
    }
}
