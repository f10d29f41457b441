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

/** Asks a process how the cluster does. Thread-safe. */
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

    /** Whether the process is a backend, which knows little about the cluster. */
    boolean ofBackend() {
        return backend;
    }

    /** An object with the lists {@code applications}, {@code members} and {@code problems}. */
    ObjectNode read() {
        if (backend && process.get(API + "status") instanceof ObjectNode status) {
            return status;
        }
        // The members and problems of all load balancers, too, and who of them did not answer.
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

    /** Converts the result of {@link #read}, or a selection from it. */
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
     * Adds the fields that a process of an earlier version does not send, so that its problems can be read during an
     * upgrade.
     *
     * @param entries a JSON array, which is changed in place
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

    /** A backend knows no traffic, lists routes in place of domains, and lists an endpoint only while it sleeps. */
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
