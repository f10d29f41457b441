package io.scrimplb.app.routing.planner;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.routing.rollout.RolloutInput;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/** Decides what a load balancer serves. The package description lists the steps. */
public final class Planner {

    /** Maximum number of times that the rules are applied for one plan. A change to a guard usually takes two. */
    private static final int MAX_ROUNDS = 4;

    /** The outcome of the rules, before it is translated for the proxy. */
    record Decisions(
            HeapLimit limit,
            Admission admission,
            SortedMap<String, MergedApplication> applications,
            RouteAssignment routes,
            Inheritance inheritance,
            Guards guards,
            List<Guard> guardChanges,
            Findings findings) {}

    private Planner() {}

    /**
     * Computes a plan from scratch. This is a pure function: it performs no I/O, changes none of its arguments, and
     * gives the same result for any order of the definitions. Any thread may call it, and a dry run is a second call.
     *
     * @param definitions all present and absent definitions, with valid syntax
     * @param versions the state of the rollouts
     * @param storedGuards the guards, including those that have ended
     * @param now the wall-clock time, which ends maintenance periods
     */
    public static Plan plan(
            Collection<Definition> definitions,
            PlanSettings settings,
            RolloutInput versions,
            Collection<Guard> storedGuards,
            Instant now) {
        return plan(definitions, settings, versions, storedGuards, now, MAX_ROUNDS);
    }

    static Plan plan(
            Collection<Definition> definitions,
            PlanSettings settings,
            RolloutInput versions,
            Collection<Guard> storedGuards,
            Instant now,
            int maxRounds) {
        SortedMap<Route, Guard> guards = new TreeMap<>(Route.ORDER);
        storedGuards.forEach(guard -> guards.put(guard.route(), guard));
        SortedMap<Route, Guard> changes = new TreeMap<>(Route.ORDER);
        var limit = new HeapLimit(definitions, settings);
        // A changed guard can admit or hold back other definitions. The plan must be the one that a load balancer
        // computes from the changed guards.
        for (int round = 1; ; round++) {
            Decisions decisions = decide(limit, settings, versions, guards.values(), now);
            decisions.guardChanges().forEach(guard -> changes.put(guard.route(), guard));
            if (decisions.guardChanges().isEmpty() || round == maxRounds) {
                reportUnsettled(decisions);
                return new Plan(settings, decisions, List.copyOf(changes.values()), now);
            }
            guards.putAll(changes);
        }
    }

    /** The last round has obeyed the guards with which it began, so it opens nothing, but a peer may decide otherwise. */
    private static void reportUnsettled(Decisions last) {
        for (Guard guard : last.guardChanges()) {
            last.findings().add(RegistryProblem.PROTECTION_UNSETTLED.about(guard.application()));
        }
    }

    private static Decisions decide(
            HeapLimit limit,
            PlanSettings settings,
            RolloutInput versions,
            Collection<Guard> storedGuards,
            Instant now) {
        var findings = new Findings();
        var admission = new Admission(settings, findings);
        limit.admitted().forEach(admission::judge);
        limit.report(findings);

        List<Candidate> accepted = settings.knownDefinitions()
                .map(known -> known.withoutRivals(admission.accepted()))
                .orElseGet(admission::accepted);
        var guards = new Guards(storedGuards, settings.policy(), accepted);
        List<Admission.Refusal> refusals = new ArrayList<>(admission.refused());
        Map<String, List<Candidate>> byName = new HashMap<>();
        for (Candidate candidate : accepted.stream().sorted(Candidate.ORDER).toList()) {
            if (guards.reserve(candidate)) {
                guards.applyEndingsOf(candidate);
                byName.computeIfAbsent(candidate.name(), name -> new ArrayList<>())
                        .add(candidate);
            } else {
                findings.add(
                        candidate.definition(),
                        RegistryProblem.TOO_MANY_GUARDS.of(arg("limit", Guards.limitFor(candidate))));
                refusals.add(new Admission.Refusal(candidate.definition(), candidate.routes()));
            }
        }
        refusals.sort(Comparator.comparing(
                refusal -> refusal.definition().application().name()));

        SortedMap<String, MergedApplication> applications = new TreeMap<>();
        byName.forEach((name, candidates) -> applications.put(
                name,
                MergedApplication.of(
                        withoutHeldBack(
                                candidates, guards, settings.policy().claims().tls(), findings),
                        versions,
                        findings)));

        var routes = new RouteAssignment(settings.policy(), guards, findings);
        routes.assign(applications.values());
        routes.recordSharedServers(admission.accepted());
        // A closed route costs memory too, so close only those whose requests another application would get.
        for (Definition definition : limit.excess()) {
            List<Route> covered = admission.routesOf(definition).stream()
                    .filter(route -> routes.fallback(route).isPresent())
                    .toList();
            if (!covered.isEmpty()) {
                refusals.add(new Admission.Refusal(definition, covered));
            }
        }
        routes.close(refusals);
        Consumer<MergedApplication> update = changed -> {
            applications.put(changed.name(), changed);
            routes.replace(changed);
        };
        routes.closePaths().forEach(update);
        var inheritance = new Inheritance(settings.policy(), routes, guards, findings);
        inheritance.apply().forEach(update);
        for (String name : settings.policy().shared().closed(now)) {
            routes.routesOf(name).forEach(route -> guards.recordOffline(route, name));
        }
        return new Decisions(limit, admission, applications, routes, inheritance, guards, guards.changes(), findings);
    }

    /**
     * Leaves out the definitions that a guard holds back, if the application has others. An outdated replica or version
     * thus cannot come first and close the site.
     */
    private static List<Candidate> withoutHeldBack(
            List<Candidate> named, Guards guards, ListenerTlsPolicy tls, Findings findings) {
        Map<Candidate, Problem> heldBack = new IdentityHashMap<>(named.size());
        for (Candidate candidate : named) {
            for (Route route : candidate.routes()) {
                guards.loss(candidate, route)
                        .filter(required -> !candidate.onlyRedirects())
                        .ifPresent(required -> heldBack.putIfAbsent(
                                candidate,
                                RegistryProblem.PROTECTION_DIFFERS.of(
                                        arg("source", candidate.definition().place()),
                                        arg("guarded", tls.url(required.route())),
                                        arg("url", tls.url(route)),
                                        arg("holder", required.application()),
                                        arg("protection", required.protection()),
                                        arg("advice", guards.adviceOnAge(candidate, route)),
                                        arg(
                                                "offered",
                                                ProtectionText.of(
                                                        candidate.offer().protections())))));
            }
        }
        if (heldBack.size() == named.size()) {
            // A definition that has lost only some paths can serve the others.
            List<Candidate> usable = named.stream()
                    .filter(candidate -> candidate.routes().stream()
                            .allMatch(route -> guards.obstacle(candidate, route).isEmpty()))
                    .toList();
            if (usable.isEmpty()) {
                return named;
            }
            usable.forEach(heldBack::remove);
        }
        heldBack.forEach((candidate, problem) -> {
            if (candidate.isPresent()) {
                findings.add(candidate.definition(), problem);
            }
        });
        return named.stream()
                .filter(candidate -> !heldBack.containsKey(candidate))
                .toList();
    }
}
