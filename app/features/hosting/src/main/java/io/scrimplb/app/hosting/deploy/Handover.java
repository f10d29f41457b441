package io.scrimplb.app.hosting.deploy;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.routing.condition.FleetUsage;
import io.scrimplb.membership.ApplicationUsage.EndpointRole;
import io.scrimplb.membership.ApplicationUsage.OfEndpoint;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reads from the load balancers' reports how far one application has moved to other endpoints. Not thread-safe. */
final class Handover {
    /**
     * How long to wait for the load balancers to start using the new version once it has been announced. If they have
     * not done so by then, the deploy warns that the version is on hold, and continues.
     */
    private static final Duration TAKE_OVER = Duration.ofSeconds(3);

    private final ApplicationHost host;
    private final DeployProgress progress;
    private final String name;
    private final List<Application> incoming;
    private final List<Application> leaving;

    /** @param incoming the endpoints that get the requests afterwards, including any that get some already */
    Handover(
            ApplicationHost host,
            DeployProgress progress,
            String name,
            List<Application> incoming,
            List<Application> leaving) {
        this.host = host;
        this.progress = progress;
        this.name = name;
        this.incoming = incoming;
        this.leaving = leaving;
    }

    /**
     * Returns whether every load balancer has reached the incoming endpoints, and knows of no failure.
     *
     * @throws DeployRefused if that takes too long
     */
    boolean isTried(Duration limit, long nowNanos) throws DeployRefused {
        FleetUsage usage = host.usage(name);
        List<String> failing = lacking(usage, OfEndpoint::works);
        if (usage.isComplete() && failing.isEmpty()) {
            return true;
        }
        if (progress.hasTaken(limit, nowNanos)) {
            throw DeployRefused.because(
                    usage.isComplete()
                            ? Release.label(incoming) + " is healthy locally, but fails when checked from "
                                    + String.join(", ", failing)
                                    + "; open the target's port in the firewall, or run 'scrimp status' on the load balancer"
                            : DeployProgress.silence(usage));
        }
        progress.setWaitingFor("the load balancers are checking it");
        return false;
    }

    /** Returns whether every load balancer uses the incoming endpoints, and sends nothing new to the leaving ones. */
    boolean hasSwitched(long nowNanos) {
        FleetUsage usage = host.usage(name);
        List<String> behind = lacking(
                usage, endpoint -> endpoint.role() == EndpointRole.SERVING || endpoint.role() == EndpointRole.WAITING);
        return usage.isComplete()
                && behind.isEmpty()
                && usage.endpoints()
                        .filter(among(leaving))
                        .allMatch(endpoint -> endpoint.role() == EndpointRole.WITHDRAWN)
                && (!waits(usage) || progress.hasTaken(TAKE_OVER, nowNanos));
    }

    /** Tells the caller about a switch that has just happened. */
    void reportSwitch() {
        FleetUsage usage = host.usage(name);
        progress.warnOfUnreachable(usage);
        if (waits(usage)) {
            progress.warn("this version gets no requests yet, because other machines serve an incompatible"
                    + " version; deploy this version on those machines too, or run scrimp deploy --promote "
                    + QuotedText.forShell(name)
                    + " on a load balancer");
        }
        if (!leaving.isEmpty()) {
            progress.logStep("switched; waiting for the requests in flight to " + Release.label(leaving));
        }
    }

    /** Returns why the switch has not happened. */
    String obstacle() {
        FleetUsage usage = host.usage(name);
        return usage.isComplete()
                ? "the load balancers have not accepted the new endpoint; check 'scrimp status'"
                : DeployProgress.silence(usage);
    }

    private boolean waits(FleetUsage usage) {
        return usage.endpoints().filter(among(incoming)).anyMatch(endpoint -> endpoint.role() == EndpointRole.WAITING);
    }

    /** Returns whether the requests to the leaving endpoints have ended, or have had their time. */
    boolean isDrained(DeployRequest request, long nowNanos) {
        FleetUsage usage = host.usage(name);
        int requests = usage.requests(among(leaving));
        int streams = usage.streams(among(leaving));
        progress.setWaitingFor(
                requests > 0
                        ? DeployProgress.requests(requests) + " in flight"
                        : DeployProgress.streams(streams) + " open");
        return (usage.isComplete() && requests == 0 && (streams == 0 || !request.awaitsStreams()))
                || progress.hasTaken(request.drainTimeout(), nowNanos);
    }

    /**
     * Tells the caller what is left on the leaving endpoints.
     *
     * @param fateOfStreams the end of a sentence about open streams
     */
    void reportDrain(DeployRequest request, String fateOfStreams) {
        FleetUsage usage = host.usage(name);
        int requests = usage.requests(among(leaving));
        int streams = usage.streams(among(leaving));
        String old = Release.label(leaving);
        if (!usage.isComplete() && !leaving.isEmpty()) {
            progress.warn(DeployProgress.silence(usage) + ", so requests to " + old + " may still be in flight");
        }
        if (requests > 0) {
            progress.warn(DeployProgress.requests(requests) + " to " + old + " still in flight after "
                    + request.drainTimeout().toSeconds() + " s");
        }
        if (streams > 0) {
            progress.logStep(DeployProgress.streams(streams) + " to " + old + " still open, " + fateOfStreams);
        }
        progress.warnOfOperatorDrain(host, usage);
    }

    /** Returns the names of the load balancers that do not yet report all incoming endpoints in the expected state. */
    private List<String> lacking(FleetUsage usage, Predicate<OfEndpoint> expected) {
        return incoming.stream()
                .flatMap(endpoint -> usage.lacking(among(List.of(endpoint)).and(expected)).stream())
                .distinct()
                .toList();
    }

    private Predicate<OfEndpoint> among(List<Application> endpoints) {
        // A container keeps its name after it has lost its address, and may still have requests in flight.
        Set<String> names = endpoints.stream()
                .flatMap(endpoint -> endpoint.isContainer() ? Stream.of(endpoint) : host.resolved(endpoint).stream())
                .map(Application::endpointName)
                .collect(Collectors.toSet());
        return reported -> names.contains(reported.name());
    }
}
