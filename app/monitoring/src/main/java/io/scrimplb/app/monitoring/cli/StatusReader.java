package io.scrimplb.app.monitoring.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.core.cli.ProcessApi;
import io.scrimplb.app.core.process.Subject;
import io.scrimplb.app.monitoring.report.ApplicationEntry;
import io.scrimplb.app.monitoring.report.Status;
import io.scrimplb.app.routing.status.MemberEntry;
import io.scrimplb.app.routing.status.ProblemEntry;
import io.scrimplb.app.routing.traffic.TrafficFigures;
import io.scrimplb.seed.io.JsonBinding;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Fetches the cluster status from a running process. Thread-safe. */
final class StatusReader {
    private static final String API = "/api/v1/";

    private final ProcessApi process;
    private final boolean backend;
    private final boolean secured;

    StatusReader(ProcessApi process) {
        this.process = process;
        JsonNode status = process.get(API + "status");
        this.backend = status.path("role").asText().equals("backend");
        this.secured = status.path("secured").asBoolean(true);
    }

    /** Returns whether the process is a backend, which has little information about the cluster. */
    boolean ofBackend() {
        return backend;
    }

    /** Returns a JSON object with the {@code applications}, {@code members} and {@code problems} lists. */
    ObjectNode read() {
        if (backend && process.get(API + "status") instanceof ObjectNode status) {
            return status;
        }
        // Assemble the status from three API resources. Each covers all load balancers, and lists those that did not
        // respond under "unanswered".
        ObjectNode all = JsonNodeFactory.instance.objectNode().put("secured", secured);
        for (String part : new String[] {"problems", "members", "applications"}) {
            JsonNode answer = process.get(API + part);
            all.set(part, answer.path(part));
            all.set("unanswered", answer.path("unanswered"));
        }
        return all;
    }

    /** Returns the applications and the problems, without the members. */
    Status traffic() {
        Status applications = process.get(API + "applications", Status.class);
        return new Status(
                false,
                applications.applications(),
                List.of(),
                bind(process.get(API + "problems")).problems(),
                applications.unanswered());
    }

    /** Converts the JSON returned by {@link #read} to a {@code Status}. The caller may have removed entries from it. */
    Status bind(JsonNode response) {
        addMissingFields(response.path("problems"));
        if (!backend) {
            return ProcessApi.bind(response, Status.class);
        }
        OfBackend status = ProcessApi.bind(response, OfBackend.class);
        return new Status(
                true,
                status.applications().stream().map(Offered::toEntry).toList(),
                status.members(),
                status.problems(),
                List.of());
    }

    /**
     * Fills in the {@code code}, {@code hint} and {@code subject} of problems that lack them. Older versions do not
     * send these fields, and the CLI may talk to one during an upgrade.
     *
     * @param entries a JSON array of problems, which is changed in place
     */
    static void addMissingFields(JsonNode entries) {
        String application = Subject.APPLICATION + ' ';
        for (JsonNode entry : entries) {
            if (entry instanceof ObjectNode fields && !fields.has("code")) {
                String object = fields.path("object").asText();
                Subject subject = object.startsWith(application)
                        ? Subject.application(object.substring(application.length()))
                        : new Subject(object, "");
                fields.put("code", "").put("hint", "").set("subject", JsonBinding.STANDARD.toTree(subject));
            }
        }
    }

    private record OfBackend(List<Offered> applications, List<MemberEntry> members, List<ProblemEntry> problems) {}

    /**
     * An application as listed in a backend's status. Unlike a load balancer's entry, it has no traffic figures and has
     * routes instead of domains. It lists an endpoint only while the application is asleep.
     */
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
                    List.of());
        }
    }
}
