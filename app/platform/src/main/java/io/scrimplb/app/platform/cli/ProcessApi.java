package io.scrimplb.app.platform.cli;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.schema.Suggestion;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.io.Json;
import io.scrimplb.membership.Role;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Gives a command access to the admin API of a running process. Errors are thrown as a {@link CommandFailure} with a
 * one-line message.
 */
public final class ProcessApi {
    public static final String APPLICATIONS = "/api/v1/applications";

    private static final int NOT_FOUND = 404;

    private final AdminClient client;

    public ProcessApi(AdminClient client) {
        this.client = client;
    }

    /**
     * Finds the running process that a command should talk to, based on the configuration. If this machine runs both a
     * load balancer and a backend, and the configuration does not choose between them, the load balancer is used.
     */
    public static ProcessApi find(LoadedConfig loaded) {
        return one(ProcessSearch.of(loaded), "load balancer or backend");
    }

    /** Finds the local process with the given role, or the process at the configured address. */
    public static ProcessApi of(LoadedConfig loaded, Role role) {
        return one(ProcessSearch.of(loaded, role), role == Role.BACKEND ? "backend" : "load balancer");
    }

    private static ProcessApi one(ProcessSearch search, String what) {
        return new ProcessApi(search.one()
                .orElseThrow(() -> new CommandFailure("no " + what + " responds at " + search.places() + "; "
                        + ProcessSearch.ADVICE + ". Run 'scrimp doctor' to find the cause")));
    }

    /** Returns the address or socket path of the process, for use in messages. */
    public String address() {
        return client.address();
    }

    /**
     * Reads a resource.
     *
     * @param target the path and the query, such as {@code /api/v1/status}
     * @throws CommandFailure if the process refuses, does not answer, or does not have the resource
     */
    public JsonNode get(String target) {
        return find(target)
                .orElseThrow(() -> new CommandFailure(
                        address() + " does not support " + target + ", because it runs an older version"));
    }

    /** Reads a resource with {@link #get(String)} and converts it with {@link #bind}. */
    public <T> T get(String target, Class<T> type) {
        return bind(get(target), type);
    }

    /** Sends a JSON merge patch (RFC 7396) and returns the response. */
    public JsonNode patch(String target, JsonNode patch) {
        return change("PATCH", target, patch);
    }

    /** Sends a record or a map in a POST request, and returns the response. The process must be a load balancer. */
    public JsonNode post(String target, Object body) {
        return change("POST", target, body);
    }

    private JsonNode change(String method, String target, Object body) {
        return ask(() -> client.send(method, target, Json.text(body)))
                .orElseThrow(() -> new CommandFailure(address() + " is not a load balancer"));
    }

    /** Sends a POST request without a body. Returns empty if the process does not have the resource. */
    public Optional<JsonNode> postIfThere(String target) {
        return ask(() -> client.post(target));
    }

    /** Like {@link #postIfThere}, for DELETE. */
    public Optional<JsonNode> deleteIfThere(String target) {
        return ask(() -> client.send("DELETE", target, ""));
    }

    /**
     * Returns the load balancers' information about an application.
     *
     * @throws CommandFailure if the application does not exist; the message suggests a similar name
     */
    public JsonNode application(String name) {
        return find(APPLICATIONS + "/" + encoded(name))
                .orElseThrow(() -> unknown(name, get(APPLICATIONS).path("applications")));
    }

    /**
     * Creates the error for an unknown application name.
     *
     * @param applications the existing applications, each with a {@code name} field
     */
    public static CommandFailure unknown(String name, JsonNode applications) {
        List<String> names = new ArrayList<>();
        applications.forEach(application -> names.add(application.path("name").asText()));
        return new CommandFailure("there is no application " + QuotedText.quote(name) + Suggestion.hint(name, names)
                + "; 'scrimp status' lists the applications");
    }

    /** URL-encodes text for use as a path segment or query parameter value. */
    public static String encoded(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
    }

    /** Reads a resource. Returns empty if the process does not have the resource. */
    public Optional<JsonNode> find(String target) {
        return ask(() -> client.get(target));
    }

    /** Like {@link #find(String)}, but binds the response to a record. */
    public <T> Optional<T> find(String target, Class<T> type) {
        return find(target).map(response -> bind(response, type));
    }

    /**
     * Reads a response, or a part of it, as a record.
     *
     * @throws CommandFailure if the response does not have that form
     */
    public static <T> T bind(JsonNode response, Class<T> type) {
        try {
            return Json.read(response, type);
        } catch (IllegalArgumentException e) {
            throw new CommandFailure("cannot read the response of the running process (" + e.getMessage()
                    + "); check that the process has the same version as this command");
        }
    }

    @FunctionalInterface
    public interface Question {
        AdminClient.Reply ask() throws IOException;
    }

    /** Sends a request and parses the JSON response. Returns empty if the process does not have the resource. */
    private Optional<JsonNode> ask(Question question) {
        try {
            AdminClient.Reply reply = question.ask();
            return reply.status() == NOT_FOUND
                    ? Optional.empty()
                    : Optional.of(client.requireOk(reply).json());
        } catch (JsonProcessingException e) {
            throw new CommandFailure(address() + " is not a load balancer or backend");
        } catch (IOException e) {
            throw new CommandFailure(address() + " stopped responding (" + IoErrorText.text(e) + ")");
        }
    }
}
