package io.scrimplb.app.routing.condition;

import io.scrimplb.membership.ApplicationUsage;
import io.scrimplb.membership.ApplicationUsage.OfEndpoint;
import io.scrimplb.membership.ApplicationUsage.VersionState;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The load balancers' reports on one local application, such as their numbers of active and queued requests.
 *
 * @param unanswered the names of the load balancers that have not answered the latest drain request
 * @param unreachable the names of the load balancers that are out of contact but may still send requests
 */
public record FleetUsage(List<Answer> answers, List<String> unanswered, List<String> unreachable) {
    /** An empty report, used for a load balancer whose response does not mention the application. */
    static final ApplicationUsage UNUSED = new ApplicationUsage(0, 0, List.of(), Map.of(), false);

    /** One load balancer's report, together with that load balancer's ID and name. */
    public record Answer(String id, String name, ApplicationUsage usage) {}

    /** Returns whether there is at least one load balancer and every load balancer has responded. */
    public boolean isComplete() {
        return unanswered.isEmpty() && !answers.isEmpty();
    }

    /** Returns whether all load balancers that have responded keep the application out of service on this machine. */
    public boolean isDrained() {
        return !answers.isEmpty()
                && answers.stream().allMatch(answer -> answer.usage().drained());
    }

    /** Returns the number of requests and TCP sessions that are waiting for an endpoint. */
    public int waiting() {
        return answers.stream().mapToInt(answer -> answer.usage().waiting()).sum();
    }

    /**
     * Returns the number of in-flight requests to the matching endpoints, excluding long-lived streams such as
     * WebSockets.
     */
    public int requests(Predicate<OfEndpoint> which) {
        return endpoints().filter(which).mapToInt(OfEndpoint::requests).sum();
    }

    /** Returns the number of WebSockets and other streams to the matching endpoints. */
    public int streams(Predicate<OfEndpoint> which) {
        return endpoints().filter(which).mapToInt(OfEndpoint::streams).sum();
    }

    /**
     * Returns the per-endpoint figures from all reports. An endpoint appears once for each load balancer that reports
     * it.
     */
    public Stream<OfEndpoint> endpoints() {
        return answers.stream().flatMap(answer -> answer.usage().endpoints().stream());
    }

    /** Returns the names of the load balancers that report no matching endpoint. */
    public List<String> lacking(Predicate<OfEndpoint> wanted) {
        return answers.stream()
                .filter(answer -> answer.usage().endpoints().stream().noneMatch(wanted))
                .map(Answer::name)
                .toList();
    }

    /** Returns whether any load balancer reports the version as being in the given rollout state. */
    public boolean remembers(String version, VersionState state) {
        return answers.stream().anyMatch(answer -> answer.usage().versions().get(version) == state);
    }
}
