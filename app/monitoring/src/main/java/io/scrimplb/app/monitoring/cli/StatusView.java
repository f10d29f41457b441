package io.scrimplb.app.monitoring.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.core.cli.ProcessApi;
import io.scrimplb.app.core.process.Subject;
import io.scrimplb.app.monitoring.report.ApplicationEntry;
import io.scrimplb.app.monitoring.report.ApplicationEntry.Condition;
import io.scrimplb.app.monitoring.report.ApplicationEntry.Endpoint;
import io.scrimplb.app.routing.status.MemberEntry;
import io.scrimplb.app.routing.status.ProblemEntry;
import io.scrimplb.app.routing.traffic.TrafficFigures;
import io.scrimplb.membership.Role;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.StreamSupport;

/**
 * What the API reports about the cluster, for the commands that show it.
 *
 * @param backend whether the report comes from a backend, which knows only its own applications
 * @param unanswered the load balancers that did not respond
 */
record StatusView(
        boolean backend,
        List<ApplicationEntry> applications,
        List<MemberEntry> members,
        List<ProblemEntry> problems,
        Map<String, List<ProblemEntry>> problemsByObject,
        List<String> unanswered) {
    StatusView(
            boolean backend,
            List<ApplicationEntry> applications,
            List<MemberEntry> members,
            List<ProblemEntry> problems,
            List<String> unanswered) {
        this(
                backend,
                applications,
                members,
                problems,
                problems.stream().collect(Collectors.groupingBy(ProblemEntry::object)),
                unanswered);
    }

    /** @param all an object with the lists {@code applications}, {@code members} and {@code problems} */
    static StatusView read(boolean backend, JsonNode all) {
        return new StatusView(
                backend,
                list(
                        all.path("applications"),
                        entry -> backend ? offered(entry) : ProcessApi.bind(entry, ApplicationEntry.class)),
                list(all.path("members"), entry -> ProcessApi.bind(entry, MemberEntry.class)),
                list(all.path("problems"), entry -> ProcessApi.bind(entry, ProblemEntry.class)),
                list(all.path("unanswered"), JsonNode::asText));
    }

    /** As {@link MemberEntry#backendBeside}. The report of a backend lists each process separately. */
    Optional<MemberEntry> backendBeside(MemberEntry loadBalancer) {
        return backend ? Optional.empty() : loadBalancer.backendBeside(members);
    }

    /** Returns the members without the backends that are {@linkplain #backendBeside shown with a load balancer}. */
    List<MemberEntry> machines() {
        List<MemberEntry> machines = new ArrayList<>(members);
        members.stream()
                .filter(member -> member.role() == Role.LOAD_BALANCER)
                .forEach(loadBalancer -> backendBeside(loadBalancer).ifPresent(machines::remove));
        return machines;
    }

    /** Returns the problems of an application, the worst first. */
    List<ProblemEntry> problemsOf(ApplicationEntry application) {
        return problemsByObject.getOrDefault(
                Subject.application(application.name()).toString(), List.of());
    }

    /**
     * Reads an application from the status of a backend. A backend knows no traffic, lists routes in place of domains, and lists an endpoint
     * only while the application sleeps.
     */
    private static ApplicationEntry offered(JsonNode application) {
        List<Endpoint> endpoints = list(application.path("endpoints"), endpoint -> {
            String address = endpoint.path("address").asText();
            return new Endpoint(
                    address,
                    endpoint.path("member").asText(),
                    address,
                    "",
                    "",
                    endpoint.path("weight").asInt(),
                    endpoint.path("version").textValue(),
                    Condition.FIT,
                    TrafficFigures.NONE,
                    List.of());
        });
        return new ApplicationEntry(
                application.path("name").asText(),
                application.path("protocol").textValue(),
                list(application.path("routes"), JsonNode::asText),
                0,
                null,
                TrafficFigures.NONE,
                Map.of(),
                endpoints,
                List.of(),
                Optional.empty(),
                Map.of());
    }

    private static <T> List<T> list(JsonNode array, Function<JsonNode, T> reader) {
        return StreamSupport.stream(array.spliterator(), false).map(reader).toList();
    }
}
