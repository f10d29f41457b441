package io.scrimplb.app.routing.problems;

import io.scrimplb.app.core.process.Problem;
import io.scrimplb.app.core.process.Subject;
import io.scrimplb.app.routing.problems.EndpointFindings.Judged;
import io.scrimplb.app.routing.registry.ApplicationStatus;
import io.scrimplb.app.routing.rollout.RolloutPlan;
import io.scrimplb.proxy.telemetry.EndpointFact;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Says which applications are down or lack an endpoint, and why. Not thread-safe. */
final class ApplicationProblems {
    /** An application that has lost its machine stays on the list for so long after it was forgotten. */
    static final Duration MISSED_FOR = Duration.ofDays(1);

    /** Endpoints that are named for one application. */
    private static final int MAX_NAMED = 3;

    /** One that vanishes this close to its time was forgotten, and not removed. */
    private static final Duration NEAR = Duration.ofSeconds(30);

    /**
     * The names of machines.
     *
     * @param present those in the cluster
     * @param absent the invited ones that are away and not revoked
     */
    record Machines(Set<String> present, Set<String> absent) {}

    /**
     * @param machine that has offered it last; empty if that is not known
     * @param invited whether that machine was among the absent ones. When it no longer is, it has returned or was revoked
     */
    private record Lost(String machine, String tenant, Instant forgottenAt, boolean invited) {}

    private final Map<String, Lost> lost = new HashMap<>();
    private List<ApplicationStatus> last = List.of();
    private @Nullable Map<String, String> lastMachines;

    /**
     * The problems of one application.
     *
     * @param listed what other parts say about it. One of them may be why it is down
     */
    List<Problem> of(ApplicationStatus application, List<Judged> endpoints, List<Problem> listed, Machines machines) {
        String name = application.name();
        if (!endpoints.isEmpty() && !lost.isEmpty()) {
            lost.remove(name);
        }
        boolean quiet = listed.isEmpty()
                && !endpoints.isEmpty()
                && application.rollout().plan().versions().isEmpty();
        for (Judged one : endpoints) {
            quiet &= works(one) && one.notes().isEmpty();
        }
        if (quiet) {
            return List.of();
        }
        Subject subject = Subject.application(name);
        List<Problem> found = new ArrayList<>(listed);
        endpoints.stream()
                .flatMap(one -> one.notes().stream()
                        .map(note -> new Problem(subject, one.endpoint().label() + " " + note)
                                .reportedBy(one.endpoint().member())))
                .limit(MAX_NAMED)
                .forEach(found::add);
        List<Judged> failing = endpoints.stream()
                .filter(one -> !one.cause().isEmpty())
                .limit(MAX_NAMED)
                .toList();
        Optional<Problem> refusal = listed.stream()
                .filter(one -> one.severity() == Problem.Severity.ERROR)
                .findFirst();
        boolean served = endpoints.stream().anyMatch(ApplicationProblems::works);
        if (application.routes().isEmpty()
                || (!served
                        && failing.isEmpty()
                        && refusal.isPresent()
                        && endpoints.stream().noneMatch(one -> EndpointFindings.isOutOfService(one.endpoint())))) {
            lost.remove(name);
            refusal.ifPresent(why -> found.set(found.indexOf(why), why.called(Problem.DOWN, name + " is not served")));
        } else if (served) {
            for (Judged one : failing) {
                String label = one.endpoint().label();
                found.add(new Problem(subject, label + " " + one.cause())
                        .warning()
                        .called(Problem.DEGRADED + " " + label, name + " works without " + label)
                        .blaming(one.endpoint().address())
                        .reportedBy(one.endpoint().member()));
            }
        } else if (!failing.isEmpty()) {
            found.add(down(
                    name,
                    failing.stream()
                            .map(one -> one.endpoint().label() + " " + one.cause())
                            .collect(Collectors.joining(". "))));
        } else if (endpoints.isEmpty()) {
            Lost before = lost.get(name);
            String machine = before == null ? lastMachine(name) : before.machine();
            Lost missed = new Lost(
                    machine,
                    application.tenant(),
                    Objects.requireNonNullElse(application.forgottenAt(), Instant.MAX.minus(MISSED_FOR)),
                    machines.absent().contains(machine)
                            || (before != null
                                    && before.invited()
                                    && !machines.present().contains(machine)));
            lost.put(name, missed);
            found.add(down(name, withoutEndpoint(missed, machines)));
        } else {
            endpoints.stream()
                    .map(Judged::endpoint)
                    .filter(EndpointFindings::isOutOfService)
                    .findFirst()
                    .ifPresent(
                            one -> found.add(
                                    down(
                                            name,
                                            one.label()
                                                    + " was taken out of service, and no other endpoint is left: put it back into service (in the console, or with 'scrimp drain --undo'), or close the application for maintenance")));
        }
        versions(application, found);
        return found;
    }

    private static boolean works(Judged one) {
        return one.cause().isEmpty()
                && !EndpointFindings.isOutOfService(one.endpoint())
                && !one.endpoint().facts().containsKey(EndpointFact.WAITING);
    }

    private static Problem down(String name, String why) {
        return new Problem(Subject.application(name), why).called(Problem.DOWN, name + " is down");
    }

    private static String withoutEndpoint(Lost lost, Machines machines) {
        String machine = lost.machine();
        if (lost.invited() && !machines.absent().contains(machine)) {
            return "its machine " + machine
                    + " was revoked: offer it on another machine; otherwise this ends within ten minutes";
        }
        if (machine.isEmpty()) {
            return "it has no endpoint: unless another problem says why, start its container or its backend, or renew its lease";
        }
        return machines.present().contains(machine)
                ? machine + " has no endpoint for it: start its container if it has one, unless another problem of "
                        + machine + " says why; if that machine no longer has it, this ends within ten minutes"
                : "its machine " + machine
                        + " is away: check that it runs, and start Scrimp there; if it is gone for good, "
                        + (machines.absent().contains(machine)
                                ? "run 'scrimp revoke " + machine + "'"
                                : "this ends after a day");
    }

    private static void versions(ApplicationStatus application, List<Problem> to) {
        String name = application.name();
        for (RolloutPlan.Entry version : application.rollout().plan().versions()) {
            boolean standsIn = version.role() == RolloutPlan.Role.STANDING_IN;
            if (standsIn
                    || (version.role() == RolloutPlan.Role.ROLLED_BACK
                            && !application.rollout().plan().isBlocked())) {
                to.add(new Problem(
                                Subject.application(name),
                                version.sentence()
                                        + (standsIn
                                                ? ": start the other version again, or promote this one"
                                                : ": stop it, or promote it if it is good after all"))
                        .warning()
                        .called(
                                Problem.VERSION + " " + version.version(),
                                standsIn
                                        ? name + " runs on a version that should wait"
                                        : "Version " + version.version() + " of " + name + " was rolled back"));
            }
        }
    }

    private String lastMachine(String name) {
        Map<String, String> machines = lastMachines;
        if (machines == null) {
            machines = last.stream()
                    .filter(one -> !one.endpoints().isEmpty())
                    .collect(Collectors.toMap(
                            ApplicationStatus::name,
                            one -> one.endpoints().get(0).machine(),
                            (first, same) -> first));
            lastMachines = machines;
        }
        return machines.getOrDefault(name, "");
    }

    /**
     * Ends a round of {@link #of}.
     *
     * @param forgotten gets the tenant and the problem of each application that has lost its machine, and is not among these any more
     */
    void finish(List<ApplicationStatus> all, Machines machines, Instant now, BiConsumer<String, Problem> forgotten) {
        last = all;
        lastMachines = null;
        if (lost.isEmpty()) {
            return;
        }
        Map<String, Lost> missing = new TreeMap<>(lost);
        all.forEach(application -> missing.remove(application.name()));
        missing.forEach((name, one) -> {
            if (one.machine().isEmpty()
                    || machines.present().contains(one.machine())
                    || (one.invited() && !machines.absent().contains(one.machine()))
                    || now.isBefore(one.forgottenAt().minus(NEAR))
                    || now.isAfter(one.forgottenAt().plus(MISSED_FOR))) {
                lost.remove(name);
            } else {
                forgotten.accept(one.tenant(), down(name, withoutEndpoint(one, machines)));
            }
        });
    }
}
