package io.scrimplb.app.routing.condition;

import io.scrimplb.membership.ApplicationUsage;
import io.scrimplb.membership.ApplicationUsage.OfEndpoint;
import io.scrimplb.membership.ApplicationUsage.VersionState;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * What all load balancers say about the endpoints that this member has for one application.
 *
 * @param unanswered names of the load balancers that have not answered the member's last request
 * @param unreachable names of those that have vanished from the cluster, and may still send requests
 */
public record FleetUsage(List<Answer> answers, List<String> unanswered, List<String> unreachable) {
    /** The usage of a load balancer that does not serve the application. */
    static final ApplicationUsage UNUSED = new ApplicationUsage(0, 0, List.of(), Map.of());

    /** The answer of the load balancer with this id and name. */
    public record Answer(String id, String name, ApplicationUsage usage) {}

    /** Whether there is a load balancer, and all have answered. */
    public boolean isComplete() {
        return unanswered.isEmpty() && !answers.isEmpty();
    }

    /** Requests and TCP sessions that wait for an endpoint. */
    public int waiting() {
        return answers.stream().mapToInt(answer -> answer.usage().waiting()).sum();
    }

    /** Requests in flight to some endpoints, without the streams. */
    public int requests(Predicate<OfEndpoint> which) {
        return endpoints().filter(which).mapToInt(OfEndpoint::requests).sum();
    }

    /** WebSockets and other streams to some endpoints. */
    public int streams(Predicate<OfEndpoint> which) {
        return endpoints().filter(which).mapToInt(OfEndpoint::streams).sum();
    }

    /** Each endpoint once for each load balancer. */
    public Stream<OfEndpoint> endpoints() {
        return answers.stream().flatMap(answer -> answer.usage().endpoints().stream());
    }

    /** Names of the load balancers that have no such endpoint. */
    public List<String> lacking(Predicate<OfEndpoint> wanted) {
        return answers.stream()
                .filter(answer -> answer.usage().endpoints().stream().noneMatch(wanted))
                .map(Answer::name)
                .toList();
    }

    /** Whether any load balancer remembers this about a version. */
    public boolean remembers(String version, VersionState state) {
        return answers.stream().anyMatch(answer -> answer.usage().versions().get(version) == state);
    }
}
