package io.scrimplb.app.routing.problems;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.platform.config.settings.SharedConfig;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.app.routing.planner.EndpointStatus;
import io.scrimplb.app.routing.planner.RegistryProblem;
import io.scrimplb.app.routing.problems.EndpointFindings.Assessment;
import io.scrimplb.app.routing.rollout.RolloutPlan;
import io.scrimplb.proxy.spec.AdminState;
import io.scrimplb.proxy.telemetry.EndpointFact;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Determines which applications are down or degraded, and why. Not thread-safe. */
final class ApplicationProblems {
    /**
     * When a machine stays disconnected, its applications are eventually removed. We keep reporting them as down for
     * one more day.
     */
    static final Duration MISSED_FOR = Duration.ofDays(1);

    /** Maximum number of endpoints listed per application. */
    private static final int MAX_NAMED = 3;

    /**
     * An application that is down can disappear because it times out or because a user removes it. We assume a user did
     * so if the timeout was still more than 30 seconds away.
     */
    private static final Duration NEAR = Duration.ofSeconds(30);

    /**
     * The names of the known machines.
     *
     * @param present the connected machines
     * @param absent the disconnected machines. Includes only machines that joined by invitation and still have access
     */
    record Machines(Set<String> present, Set<String> absent) {}

    /**
     * An application that has lost all its endpoints.
     *
     * @param machine the machine that last ran the application, or empty if unknown
     * @param invited whether the machine joined by invitation. If so, revoking its access clears the outage report
     */
    private record Lost(String machine, Instant forgottenAt, boolean invited) {}

    private final Map<String, Lost> lost = new HashMap<>();
    private List<ApplicationStatus> last = List.of();
    private @Nullable Map<String, String> lastMachines;

    /**
     * Maps an application name to the reasons why the application has no endpoints. Rebuilt along with the problem
     * list.
     */
    private final Map<String, List<Problem>> explanations = new HashMap<>();

    /** The applications that the operator is taking away. Rebuilt along with the problem list. */
    private final Set<String> leaving = new HashSet<>();

    /** Records that a machine gives up an application on purpose. Call this before {@link #of}. */
    void expectAbsence(String application, String machine) {
        if (ranLastOn(application, machine)) {
            leaving.add(application);
        }
    }

    private boolean ranLastOn(String application, String machine) {
        Lost known = lost.get(application);
        String last = known == null ? lastMachine(application) : known.machine();
        return last.isEmpty() || last.equals(machine);
    }

    /**
     * Offers a possible cause of an application's outage, such as an invalid container label. Call this before {@link
     * #of}.
     *
     * @param machine the machine that has the problem
     * @return true if the outage report will include the problem, so the caller need not list it
     */
    boolean explain(String application, String machine, Problem problem) {
        List<Problem> causes = explanations.computeIfAbsent(application, name -> new ArrayList<>());
        return ranLastOn(application, machine) && causes.size() < MAX_NAMED && causes.add(problem);
    }

    /**
     * Returns the problems of one application.
     *
     * @param listed problems that other components report for the application, which may explain why it is down
     */
    List<Problem> of(
            ApplicationStatus application,
            List<Assessment> endpoints,
            List<Problem> listed,
            Machines machines,
            SharedConfig shared) {
        RolloutPlan.Entry lastResort = application.lastResort().orElse(null);
        if (lastResort == null) {
            return find(application, endpoints, listed, machines, shared);
        }
        String name = application.name();
        if (application.rollout().plan().isBlocked()) {
            // The planner has named a version without knowing which ones work.
            Problem blocked = lastResort.toProblem(RegistryProblem.NO_VERSION_MAY_SERVE, name);
            List<Problem> corrected = listed.stream()
                    .map(problem -> problem.is(blocked.code()) ? blocked.withSince(problem.since()) : problem)
                    .toList();
            return find(application, endpoints, corrected, machines, shared);
        }
        Problem heldBack = lastResort.toProblem(RoutingProblem.VERSION_HELD_BACK, name);
        return find(application, endpoints, listed, machines, shared).stream()
                .map(problem -> problem.state().equals(Problem.DOWN) ? withLastCause(problem, heldBack) : problem)
                .toList();
    }

    private static Problem withLastCause(Problem problem, Problem cause) {
        return problem.withCauses(
                Stream.concat(problem.causes().stream(), Stream.of(cause)).toList());
    }

    private List<Problem> find(
            ApplicationStatus application,
            List<Assessment> endpoints,
            List<Problem> listed,
            Machines machines,
            SharedConfig shared) {
        String name = application.name();
        if (!endpoints.isEmpty() && !lost.isEmpty()) {
            lost.remove(name);
        }
        boolean quiet = listed.isEmpty()
                && !endpoints.isEmpty()
                && application.rollout().plan().versions().isEmpty();
        for (Assessment judged : endpoints) {
            quiet &= takesNewClients(judged) && judged.notes().isEmpty();
        }
        if (quiet) {
            return List.of();
        }

        List<Problem> found = new ArrayList<>(listed);
        endpoints.stream()
                .flatMap(judged -> judged.notes().stream())
                .limit(MAX_NAMED)
                .forEach(found::add);
        List<Assessment> failing = endpoints.stream()
                .filter(judged -> !judged.cause().isEmpty())
                .limit(MAX_NAMED)
                .toList();
        Optional<Problem> refusal = listed.stream().filter(Problem::isError).findFirst();
        List<Problem> explained = explanations.getOrDefault(name, List.of());
        boolean served = endpoints.stream().anyMatch(ApplicationProblems::works);
        if (application.routes().isEmpty()
                || (!served
                        && failing.isEmpty()
                        && refusal.isPresent()
                        && endpoints.stream()
                                .noneMatch(judged -> judged.endpoint().isOutOfService()))) {
            lost.remove(name);
            refusal.ifPresent(why -> found.set(
                    found.indexOf(why),
                    RoutingProblem.APPLICATION_NOT_SERVED
                            .about(name)
                            .withCause(why)
                            .withSince(why.since())));
            found.addAll(explained);
        } else if (served && endpoints.stream().noneMatch(ApplicationProblems::takesNewClients)) {
            found.add(down(name, withoutWeight(name, endpoints, failing)));
        } else if (served) {
            for (Assessment judged : failing) {
                String label = judged.endpoint().label();
                found.add(RoutingProblem.APPLICATION_DEGRADED
                        .about(name, arg("endpoint", label))
                        .withCause(judged.cause().orElseThrow())
                        .withKey(label)
                        .withEndpoint(judged.endpoint().address())
                        .withReporter(judged.endpoint().member()));
            }
        } else if (!failing.isEmpty()) {
            found.add(down(
                    name,
                    failing.stream().flatMap(judged -> judged.cause().stream()).toList()));
        } else if (endpoints.isEmpty()) {
            Lost before = lost.get(name);
            String machine = before == null ? lastMachine(name) : before.machine();
            Lost missed = new Lost(
                    machine,
                    Objects.requireNonNullElse(application.forgottenAt(), Instant.MAX.minus(MISSED_FOR)),
                    machines.absent().contains(machine)
                            || (before != null
                                    && before.invited()
                                    && !machines.present().contains(machine)));
            lost.put(name, missed);
            if (!explained.isEmpty()) {
                found.add(down(name, explained));
            } else if (!leaving.contains(name)) {
                found.add(down(name, List.of(withoutEndpoint(name, missed, machines))));
            }
        } else {
            endpoints.stream()
                    .filter(judged -> judged.endpoint().isOutOfService())
                    .findFirst()
                    .ifPresent(judged -> found.add(down(
                            name,
                            List.of(RoutingProblem.LAST_ENDPOINT_DRAINED.about(
                                    name,
                                    arg("endpoint", judged.endpoint().label()),
                                    arg("way", wayToUndoDrain(name, judged, shared)))))));
        }
        addVersionProblems(application, found);
        return found;
    }

    /** Returns the causes of an outage in which the only working endpoints have the weight 0. */
    private static List<Problem> withoutWeight(String name, List<Assessment> endpoints, List<Assessment> failing) {
        Stream<Problem> weightless = endpoints.stream()
                .filter(ApplicationProblems::works)
                .limit(1)
                .map(judged -> RoutingProblem.LAST_ENDPOINT_WITHOUT_WEIGHT.about(
                        name, arg("endpoint", judged.endpoint().label())));
        return Stream.concat(failing.stream().flatMap(judged -> judged.cause().stream()), weightless)
                .toList();
    }

    /** Each command undoes only its own kind of drain, so the hint names the one that applies. */
    private static String wayToUndoDrain(String name, Assessment drained, SharedConfig shared) {
        EndpointStatus endpoint = drained.endpoint();
        String machine = endpoint.machine();
        boolean wholeMachine = shared.member(machine, endpoint.member()) != AdminState.ENABLED;
        boolean overridden =
                shared.application(name).endpoint(endpoint.address()).state() != AdminState.ENABLED;
        if (!wholeMachine && !overridden && !machine.isEmpty()) {
            return "with 'scrimp drain " + QuotedText.forShell(name) + " --undo' on " + machine;
        }
        if (!drained.onBackend()) {
            return "in the console";
        }
        return "with 'scrimp drain" + (wholeMachine ? "" : " " + QuotedText.forShell(name)) + " --undo --backend "
                + QuotedText.forShell(machine) + "' on a load balancer, or in the console";
    }

    private static boolean takesNewClients(Assessment judged) {
        return works(judged) && judged.endpoint().weight() > 0;
    }

    private static boolean works(Assessment judged) {
        return judged.cause().isEmpty()
                && !judged.endpoint().isOutOfService()
                && !judged.endpoint().facts().containsKey(EndpointFact.WAITING);
    }

    private static Problem down(String name, List<Problem> causes) {
        return RoutingProblem.APPLICATION_DOWN.about(name).withCauses(causes);
    }

    private static Problem withoutEndpoint(String name, Lost lost, Machines machines) {
        String machine = lost.machine();
        if (lost.invited() && !machines.absent().contains(machine)) {
            return RoutingProblem.MACHINE_REVOKED.about(name, arg("host", machine));
        }
        if (machine.isEmpty()) {
            return RoutingProblem.NO_ENDPOINT.about(name);
        }
        if (machines.present().contains(machine)) {
            return RoutingProblem.NO_ENDPOINT_ON_MACHINE.about(name, arg("host", machine));
        }
        if (!machines.absent().contains(machine)) {
            return RoutingProblem.MACHINE_AWAY.about(name, arg("host", machine));
        }
        return RoutingProblem.INVITED_MACHINE_AWAY.about(name, arg("host", machine), arg("member", machine));
    }

    private static void addVersionProblems(ApplicationStatus application, List<Problem> to) {
        String name = application.name();
        for (RolloutPlan.Entry version : application.rollout().plan().versions()) {
            boolean standsIn = version.role() == RolloutPlan.Role.STANDING_IN;
            if (standsIn
                    || (version.role() == RolloutPlan.Role.ROLLED_BACK
                            && !application.rollout().plan().isBlocked())) {
                RoutingProblem code =
                        standsIn ? RoutingProblem.VERSION_STANDING_IN : RoutingProblem.VERSION_ROLLED_BACK;
                to.add(version.toProblem(code, name).withKey(version.version().toString()));
            }
        }
    }

    private String lastMachine(String name) {
        Map<String, String> machines = lastMachines;
        if (machines == null) {
            machines = last.stream()
                    .filter(application -> !application.endpoints().isEmpty())
                    .collect(Collectors.toMap(
                            ApplicationStatus::name,
                            application -> application.endpoints().get(0).machine(),
                            (first, same) -> first));
            lastMachines = machines;
        }
        return machines.getOrDefault(name, "");
    }

    /**
     * Reports the applications that have been down so long that they are no longer registered. Call {@link #of} for
     * every registered application first.
     *
     * @param all the registered applications
     * @param forgotten called with the problem for each application reported
     */
    void finish(List<ApplicationStatus> all, Machines machines, Instant now, Consumer<Problem> forgotten) {
        explanations.clear();
        leaving.clear();
        last = all;
        lastMachines = null;
        if (lost.isEmpty()) {
            return;
        }
        Map<String, Lost> missing = new TreeMap<>(lost);
        all.forEach(application -> missing.remove(application.name()));
        missing.forEach((name, absence) -> {
            if (absence.machine().isEmpty()
                    || machines.present().contains(absence.machine())
                    || (absence.invited() && !machines.absent().contains(absence.machine()))
                    || now.isBefore(absence.forgottenAt().minus(NEAR))
                    || now.isAfter(absence.forgottenAt().plus(MISSED_FOR))) {
                lost.remove(name);
            } else {
                forgotten.accept(down(name, List.of(withoutEndpoint(name, absence, machines))));
            }
        });
    }
}
