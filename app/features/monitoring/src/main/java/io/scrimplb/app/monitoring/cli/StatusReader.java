package io.scrimplb.app.monitoring.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.monitoring.report.ApplicationEntry;
import io.scrimplb.app.platform.cli.ProcessApi;
import io.scrimplb.app.routing.status.MemberEntry;
import io.scrimplb.app.routing.status.ProblemEntry;
import io.scrimplb.app.routing.status.Status;
import io.scrimplb.app.routing.traffic.TrafficFigures;
import io.scrimplb.io.Json;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Fetches the cluster status from a running process. Thread-safe. */
final class StatusReader {
    private static final String API = "/api/v1/";

    private final ProcessApi process;
    private final Header header;

    StatusReader(ProcessApi process) {
        this.process = process;
        this.header = process.get(API + "status", Header.class);
    }

    /** Returns whether the process being queried is a backend rather than a load balancer. */
    boolean ofBackend() {
        return header.role().equals("backend");
    }

    /** Returns a JSON object with the {@code applications}, {@code members} and {@code problems} lists. */
    ObjectNode read() {
        if (ofBackend() && process.get(API + "status") instanceof ObjectNode status) {
            return status;
        }

        // Assemble the status from several API resources. Each covers all load balancers, and lists those that did not
        // respond under "unanswered".
        ObjectNode all = Json.object().put("secured", header.secured());
        for (String part : List.of("problems", "members", "applications")) {
            JsonNode answer = process.get(API + part);
            all.set(part, answer.path(part));
            all.set("unanswered", answer.path("unanswered"));
        }
        return all;
    }

    /** Converts the JSON returned by {@link #read}, possibly after filtering, to a {@code Status}. */
    Status status(JsonNode response) {
        Lists lists = ProcessApi.bind(response, Lists.class);
        return new Status(
                header.version(),
                header.role(),
                Duration.ofSeconds((long) header.uptimeSeconds()),
                header.secured(),
                header.revision(),
                lists.members().stream().map(MemberEntry::toStatus).toList(),
                List.of(),
                List.of(),
                List.of(),
                lists.problems().stream().map(ProblemEntry::toProblem).toList(),
                lists.unanswered());
    }

    /** Returns the applications and their traffic from the JSON returned by {@link #read}. */
    List<ApplicationEntry> applications(JsonNode response) {
        List<ApplicationEntry> applications = new ArrayList<>();
        for (JsonNode entry : response.path("applications")) {
            applications.add(
                    ofBackend()
                            ? ProcessApi.bind(entry, Offered.class).toEntry()
                            : ProcessApi.bind(entry, ApplicationEntry.class));
        }
        return applications;
    }

    @Json.EmptyIfMissing
    private record Header(String version, String role, double uptimeSeconds, boolean secured, long revision) {}

    private record Lists(List<MemberEntry> members, List<ProblemEntry> problems, List<String> unanswered) {}

    /** An application in a backend's status response. Endpoints are listed only while the application is asleep. */
    private record Offered(String name, @Nullable String protocol, List<String> routes, List<Sleeping> endpoints) {
        ApplicationEntry toEntry() {
            return new ApplicationEntry(
                    name,
                    protocol,
                    routes,
                    0,
                    null,
                    TrafficFigures.NONE,
                    Map.of(),
                    endpoints.stream().map(Sleeping::toEntry).toList(),
                    List.of(),
                    Optional.empty(),
                    Map.of());
        }
    }

    private record Sleeping(
            String address,
            String member,
            int weight,
            @Nullable String version) {
        ApplicationEntry.Endpoint toEntry() {
            return new ApplicationEntry.Endpoint(
                    address,
                    member,
                    address,
                    member,
                    "",
                    weight,
                    version,
                    ApplicationEntry.Condition.FIT,
                    TrafficFigures.NONE,
                    Optional.empty(),
                    List.of());
        }
    }
}
