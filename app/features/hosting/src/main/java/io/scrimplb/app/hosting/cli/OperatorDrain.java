package io.scrimplb.app.hosting.cli;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.hosting.api.ConfigResources;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.platform.api.ReplicatedReply;
import io.scrimplb.app.platform.cli.CommandFailure;
import io.scrimplb.app.platform.cli.ProcessApi;
import io.scrimplb.app.routing.planner.EndpointStatus;
import io.scrimplb.app.routing.planner.MemberStatus;
import io.scrimplb.app.routing.status.MemberEntry;
import io.scrimplb.io.Json;
import io.scrimplb.membership.Role;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Drains a backend through a load balancer. The drain is stored in the shared configuration, so it also works while the
 * backend is offline and lasts until it is undone. Not thread-safe.
 */
final class OperatorDrain {
    private static final String CONFIG = "/api/v1/config/";
    private static final String COMMENT = "?comment=scrimp+drain";
    private static final long POLL_MILLIS = 200;
    private static final Set<String> OUT_OF_SERVICE = Set.of("draining", "disabled");
    /** The states in which an endpoint takes requests, at once or after a wait. */
    private static final Set<String> AVAILABLE = Set.of("fit", "sleeping", "held", "unchecked");

    private static final int MAX_NAMED = 10;

    /**
     * The fields of {@code /api/v1/applications} that matter for a drain.
     *
     * @param unanswered names of the load balancers whose figures are missing
     */
    private record Applications(List<Application> applications, List<String> unanswered) {}

    private record Application(String name, List<Endpoint> endpoints) {}

    /**
     * An endpoint as reported by the admin API.
     *
     * @param loadBalancers the load balancers that report this {@code state}, or empty if they all agree
     */
    private record Endpoint(
            String address,
            @JsonInclude(NON_DEFAULT) String member,
            String state,
            @JsonInclude(NON_DEFAULT) int inFlight,
            @JsonInclude(NON_DEFAULT) int streams,
            List<String> loadBalancers) {
        boolean isOutOfServiceEverywhere() {
            return OUT_OF_SERVICE.contains(state) && loadBalancers.isEmpty();
        }
    }

    private record Members(List<MemberEntry> members) {}

    private final ProcessApi loadBalancer;
    private final PrintWriter out;
    /** Name of the machine, which stays the same when the backend restarts. */
    private final String host;
    /** The name of the machine or individual backend to drain, as written to the shared configuration. */
    private final String target;

    private final Set<String> handles = new TreeSet<>();
    private final Optional<String> application;

    /**
     * @param name either a machine name, which selects all backends on that machine, or the name of one backend process
     *     as shown in the status
     */
    OperatorDrain(ProcessApi loadBalancer, PrintWriter out, String name, Optional<String> application) {
        this.loadBalancer = loadBalancer;
        this.out = out;
        this.application = application;
        Map<String, String> hosts = new TreeMap<>();
        Set<String> present = new TreeSet<>();
        for (MemberEntry member :
                loadBalancer.get("/api/v1/status", Members.class).members()) {
            if (member.role() == Role.BACKEND) {
                hosts.put(member.name(), member.host());
                if (member.state() != MemberStatus.Condition.AWAY) {
                    present.add(member.name());
                }
            }
        }
        this.host = hosts.containsValue(name) ? name : hosts.getOrDefault(name, "");
        if (host.isEmpty()) {
            throw new CommandFailure("there is no backend named " + name + "; "
                    + (hosts.isEmpty()
                            ? "the cluster has no backends"
                            : "known backends: " + String.join(", ", new TreeSet<>(hosts.values()))));
        }
        boolean alone = present.stream().allMatch(other -> other.equals(name) || !host.equals(hosts.get(other)));
        this.target = alone ? host : name;
        hosts.forEach((handle, machine) -> {
            if (target.equals(machine) || target.equals(handle)) {
                handles.add(handle);
            }
        });
    }

    /** @param undo true to return the backend to service instead of draining it */
    void apply(boolean undo) {
        if (undo && application.isPresent() && isDrainedAsAWhole(target)) {
            throw new CommandFailure("all applications of " + target
                    + " are drained together, so one cannot be put back into service alone; use --undo"
                    + " without an application name");
        }
        if (undo && !target.equals(host) && isDrainedAsAWhole(host)) {
            throw new CommandFailure("all backends of " + host
                    + " are drained together, so one cannot be put back into service alone; use --undo"
                    + " with --backend " + QuotedText.forShell(host));
        }
        List<String> goingDown = undo ? List.of() : withoutOtherEndpoint();
        JsonNode saved = application.isPresent() ? applyTo(application.get(), undo) : applyToAll(undo);
        out.println((undo ? "in service again: " : "draining: ") + what() + " ("
                + ProcessApi.bind(saved, ReplicatedReply.class).message() + ")");
        if (!goingDown.isEmpty()) {
            out.println("down until you undo this, because no other instance is in service: "
                    + Problem.listed(goingDown, MAX_NAMED));
        }
    }

    /** Returns the applications that only the endpoints of this drain serve. */
    private List<String> withoutOtherEndpoint() {
        return applications().applications().stream()
                .filter(candidate -> application.isEmpty() || application.get().equals(candidate.name()))
                .filter(this::dependsOnTarget)
                .map(Application::name)
                .toList();
    }

    private boolean dependsOnTarget(Application candidate) {
        List<Endpoint> available = candidate.endpoints().stream()
                .filter(endpoint -> AVAILABLE.contains(endpoint.state()))
                .toList();
        return !available.isEmpty()
                && available.stream()
                        .allMatch(endpoint -> handles.contains(endpoint.member())
                                && !endpoint.address().equals(EndpointStatus.RESPONDS));
    }

    private boolean isDrainedAsAWhole(String member) {
        return loadBalancer
                .find(CONFIG + "members/" + ProcessApi.encoded(member))
                .filter(document -> document.has("state"))
                .isPresent();
    }

    private String what() {
        return application.map(name -> name + " at " + target).orElse(target);
    }

    private JsonNode applyToAll(boolean undo) {
        if (undo) {
            // Applications and backend processes on the machine may have been drained individually. Undo those drains
            // too, so that the whole machine returns to service.
            for (Application candidate : applications().applications()) {
                String name = candidate.name();
                if (isDrained(candidate)) {
                    new OperatorDrain(loadBalancer, out, target, Optional.of(name)).applyTo(name, true);
                }
            }
            for (String handle : handles) {
                if (!handle.equals(target) && isDrainedAsAWhole(handle)) {
                    applyToMember(handle, true);
                }
            }
        }
        return applyToMember(target, undo);
    }

    private JsonNode applyToMember(String member, boolean undo) {
        return loadBalancer.patch(CONFIG + "members/" + ProcessApi.encoded(member) + COMMENT, state(undo));
    }

    private boolean isDrained(Application offered) {
        List<Endpoint> own = ownEndpoints(offered).toList();
        return !own.isEmpty()
                && loadBalancer
                        .find(CONFIG + "applications/" + ProcessApi.encoded(offered.name()))
                        .map(document -> document.path("endpoints"))
                        .filter(decided -> own.stream()
                                .anyMatch(endpoint ->
                                        decided.path(endpoint.address()).has("state")))
                        .isPresent();
    }

    private JsonNode applyTo(String name, boolean undo) {
        ObjectNode patch = Json.object();
        ObjectNode endpoints = patch.putObject("endpoints");
        endpoints(applications()).forEach(endpoint -> endpoints.set(endpoint.address(), state(undo)));
        if (endpoints.isEmpty()) {
            throw new CommandFailure(target + " has no endpoint for the application " + name);
        }
        return loadBalancer.patch(CONFIG + "applications/" + ProcessApi.encoded(name) + COMMENT, patch);
    }

    /**
     * Returns a JSON merge patch (RFC 7396) that sets the state to "draining". If {@code undo} is true, the patch
     * clears the state instead.
     */
    private static ObjectNode state(boolean undo) {
        ObjectNode state = Json.object();
        return undo ? state.putNull("state") : state.put("state", "draining");
    }

    private Applications applications() {
        return loadBalancer.get(ProcessApi.APPLICATIONS, Applications.class);
    }

    /** Returns the endpoints in {@code answer} that this drain applies to. */
    private List<Endpoint> endpoints(Applications answer) {
        return answer.applications().stream()
                .filter(candidate -> application.isEmpty() || application.get().equals(candidate.name()))
                .flatMap(this::ownEndpoints)
                .toList();
    }

    private Stream<Endpoint> ownEndpoints(Application offered) {
        return offered.endpoints().stream().filter(endpoint -> handles.contains(endpoint.member()));
    }

    /** Waits until all load balancers have taken the endpoints out of service and no requests to them are in flight. */
    void await(Duration limit, boolean withStreams) throws InterruptedException {
        long start = System.nanoTime();
        while (true) {
            Applications answer = applications();
            List<Endpoint> endpoints = endpoints(answer);
            int streams = withStreams
                    ? 0
                    : endpoints.stream().mapToInt(Endpoint::streams).sum();
            int inFlight = endpoints.stream().mapToInt(Endpoint::inFlight).sum() - streams;
            boolean known = answer.unanswered().isEmpty();
            boolean applied = endpoints.stream().allMatch(Endpoint::isOutOfServiceEverywhere);
            // An unreachable load balancer may have requests in flight that we could not count. Check reachability
            // last, to also catch a load balancer that dropped out while we were counting.
            List<String> unreachable = ProcessApi.bind(
                            loadBalancer.get("/api/v1/config?kind=defaults").path("load-balancers"),
                            ConfigResources.LoadBalancers.class)
                    .unreachable();
            if (known && applied && inFlight <= 0 && unreachable.isEmpty()) {
                out.println(DrainCommand.drained(what(), streams));
                return;
            }
            if (System.nanoTime() - start > limit.toNanos()) {
                if (!unreachable.isEmpty()) {
                    throw new CommandFailure(DrainCommand.unreachable(unreachable));
                }
                throw new CommandFailure(
                        known
                                ? "timed out with requests or connections still in flight to " + what() + ": "
                                        + inFlight
                                : "no response from " + String.join(", ", answer.unanswered())
                                        + ", so requests may still be in flight to " + what());
            }
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
        }
    }
}
