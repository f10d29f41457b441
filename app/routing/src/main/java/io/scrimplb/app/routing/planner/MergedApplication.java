package io.scrimplb.app.routing.planner;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.application.AuthSpec;
import io.scrimplb.app.model.application.Branch;
import io.scrimplb.app.model.application.VersionRange;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.config.settings.ApplicationSettings;
import io.scrimplb.app.routing.rollout.OfferedVersion;
import io.scrimplb.app.routing.rollout.RolloutInput;
import io.scrimplb.app.routing.rollout.RolloutPlan;
import io.scrimplb.app.routing.rollout.RolloutSnapshot;
import io.scrimplb.app.routing.rollout.SourceVersions;
import io.scrimplb.membership.AddressText;
import io.scrimplb.proxy.spec.ClientCertificateSpec;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.HeadersSpec;
import io.scrimplb.proxy.spec.RewriteSpec;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The definitions that share a name, as one application.
 *
 * @param first the definition that supplies the routes and the settings
 * @param members the definitions that supply endpoints, in order
 * @param rollout which versions get requests
 */
record MergedApplication(Candidate first, List<Candidate> members, RolloutSnapshot rollout) {

    /** @param named the candidates with one name, in {@link Candidate#ORDER}; not empty */
    static MergedApplication of(List<Candidate> named, RolloutInput versions, Findings findings) {
        List<Candidate> candidates = named.stream()
                .filter(candidate -> !isSuperseded(candidate, named))
                .toList();
        RolloutSnapshot rollout = versions.of(named.get(0).name())
                .withVersions(offeredVersions(candidates), () -> presentSources(candidates), versions);
        RolloutPlan gate = rollout.plan();
        Candidate first = candidates.stream()
                .filter(candidate -> !gate.holdsBack(candidate.version()))
                .findFirst()
                .orElse(candidates.get(0));
        if (gate.isBlocked()) {
            findings.add(gate.versions().get(0).toProblem(RegistryProblem.NO_VERSION_MAY_SERVE, first.name()));
        }

        List<Candidate> members = new ArrayList<>();
        for (Candidate candidate : candidates) {
            Optional<Problem> conflict = candidate == first ? Optional.empty() : conflict(first, candidate);
            if (conflict.isEmpty()) {
                members.add(candidate);
            }
            if (candidate != first
                    && !candidate.isDormant()
                    && !candidate.source().isAbsent()) {
                conflict.or(() -> ignoredSettings(first, candidate))
                        .ifPresent(problem -> findings.add(candidate.definition(), problem));
            }
        }
        // Nobody reports the state of an absent machine's endpoints, so they are only a fallback.
        if (members.stream()
                .anyMatch(member -> !member.source().isAbsent()
                        && member.answers()
                        && !member.application().isUnhealthy()
                        && !gate.holdsBack(member.version()))) {
            members.removeIf(member -> member.source().isAbsent());
        }
        return new MergedApplication(first, members, rollout);
    }

    String name() {
        return first.name();
    }

    /** Returns whether a backend with a limited credential can see the application's requests. */
    boolean isLimited() {
        return members.stream().anyMatch(member -> member.source().isLimited());
    }

    /** Returns whether the credentials of all members allow a further listen port. */
    boolean allowsPort(int port) {
        return members.stream().allMatch(member -> member.source().claims().allowsPort(port));
    }

    /** Returns false if all definitions only hold a place for something that is stopped, absent or waiting. */
    boolean isPresent() {
        return members.stream()
                .anyMatch(member -> !member.isDormant()
                        && !member.source().isAbsent()
                        && !rollout.plan().keepsWaiting(member.version()));
    }

    boolean rewritesPaths() {
        return first.rewritesPaths();
    }

    /** Returns whether all running definitions say {@code public: true}, so that none speaks for another's endpoints. */
    boolean isPublic() {
        return first.saysPublic() && members.stream().allMatch(member -> member.saysPublic() || member.isDormant());
    }

    MergedApplication withFilters(List<FilterSpec> filters) {
        return new MergedApplication(first.withFilters(filters), members, rollout);
    }

    boolean sharesServerWith(List<Candidate> others) {
        return !Collections.disjoint(servers(members), servers(others));
    }

    boolean hasEndpoints() {
        return members.stream().anyMatch(member -> !member.endpoints().isEmpty());
    }

    private static Set<EndpointSpec.Server> servers(List<Candidate> members) {
        return members.stream()
                .flatMap(member -> member.endpoints().stream()
                        .map(address -> EndpointSpec.Server.of(
                                address, Upstreams.content(member.application().options()))))
                .collect(Collectors.toSet());
    }

    /** Returns whether a definition is left over from an earlier run of a backend that has returned. */
    private static boolean isSuperseded(Candidate old, List<Candidate> named) {
        return old.source().isAbsent()
                && named.stream()
                        .anyMatch(other -> !other.source().isAbsent()
                                && !Collections.disjoint(old.addresses(), other.addresses()));
    }

    private static List<OfferedVersion> offeredVersions(List<Candidate> candidates) {
        List<OfferedVersion> offered = new ArrayList<>();
        for (Candidate candidate : candidates) {
            if (!candidate.onlyResponds()) {
                int endpoints = candidate.endpoints().size();
                Branch branch = candidate.application().branch();
                offered.add(new OfferedVersion(
                        candidate.version(),
                        branch == null || endpoints == 0 ? endpoints : branch.endpoints(),
                        candidate.application().options().compatibleWith().stream()
                                .map(VersionRange::new)
                                .toList(),
                        candidate.settings().rollout()));
            }
        }
        return offered;
    }

    private static List<SourceVersions> presentSources(List<Candidate> candidates) {
        Map<Candidate.SourceName, List<Candidate>> bySource = new LinkedHashMap<>();
        for (Candidate candidate : candidates) {
            candidate
                    .presentSource()
                    .ifPresent(source -> bySource.computeIfAbsent(source, unused -> new ArrayList<>())
                            .add(candidate));
        }
        return bySource.entrySet().stream()
                .map(entry -> versionsOf(entry.getKey(), entry.getValue()))
                .toList();
    }

    private static SourceVersions versionsOf(Candidate.SourceName source, List<Candidate> ofOneSource) {
        return new SourceVersions(
                source.id(),
                source.process(),
                ofOneSource.stream()
                        .map(candidate -> candidate.version().text())
                        .toList(),
                ofOneSource.stream()
                        .flatMap(candidate -> candidate.addresses().stream())
                        .map(AddressText::of)
                        .toList());
    }

    /** Returns why another definition cannot add its endpoints to those of the first. */
    private static Optional<Problem> conflict(Candidate first, Candidate other) {
        RegistryProblem code;
        if (other.application().protocol() != first.application().protocol()) {
            code = RegistryProblem.PROTOCOLS_DIFFER;
        } else if (Collections.disjoint(new HashSet<>(first.routes()), other.routes())) {
            code = RegistryProblem.ROUTES_DIFFER;
        } else if (!first.routes().stream().allMatch(other.source()::allows)) {
            code = RegistryProblem.ROUTES_NOT_IN_TOKEN;
        } else if (!other.accessHashes().equals(first.accessHashes())) {
            code = RegistryProblem.FILTERS_DIFFER;
        } else if (first.isChild() != other.isChild() && !canMixLevels(first, other)) {
            code = RegistryProblem.LEVELS_DIFFER;
        } else {
            return Optional.empty();
        }
        String source = other.definition().place();
        String holder = first.definition().place();
        Optional<String> removal = first.adviceOnReplacing(other);
        if (other.application().isContainer()
                && !first.answers()
                && !first.application().isStopped()
                && removal.isPresent()) {
            return Optional.of(RegistryProblem.NAME_TAKEN_BY_ENTRY.of(
                    arg("source", source), arg("other", holder), arg("removal", removal.get())));
        }
        return Optional.of(code.of(arg("source", source), arg("other", holder)));
    }

    /**
     * Returns whether a child load balancer and a directly attached backend can serve together. Filters run before an
     * endpoint is chosen, so a child's requests pass the backend's filters here, and again at the child.
     */
    private static boolean canMixLevels(Candidate first, Candidate other) {
        List<FilterSpec> applied = first.settings().filters();
        List<FilterSpec> others = other.settings().filters();
        if (first.isChild()) {
            return applied.containsAll(others);
        }
        return applied.stream().allMatch(filter -> others.contains(filter) || isRepeatable(filter.unconditional()));
    }

    private static boolean isRepeatable(FilterSpec filter) {
        if (filter instanceof HeadersSpec headers) {
            return headers.request().add().isEmpty() && headers.response().add().isEmpty();
        }
        if (filter instanceof AuthSpec auth) {
            return auth.basic().forwardsPassword();
        }
        return !(filter instanceof RewriteSpec || filter instanceof ClientCertificateSpec);
    }

    private static Optional<Problem> ignoredSettings(Candidate first, Candidate other) {
        List<String> keys = new ArrayList<>(other.settings().differences(first.settings()));
        if (!other.version().equals(first.version())) {
            keys.remove("rollout");
        }
        if (other.isChild()) {
            keys.removeIf(key -> !ApplicationSettings.isForParents(key));
        } else if (!other.connection().equals(first.connection())) {
            keys.add("backend-tls, proxy-protocol or hsts");
        }
        if (!new HashSet<>(first.routes()).containsAll(other.routes())) {
            keys.add("domains or paths");
        }
        return keys.isEmpty() || !other.answers() || !first.answers()
                ? Optional.empty()
                : Optional.of(RegistryProblem.SETTINGS_DIFFER.of(
                        arg("source", other.definition().place()),
                        arg("settings", String.join(", ", keys)),
                        arg("other", first.definition().place())));
    }
}
