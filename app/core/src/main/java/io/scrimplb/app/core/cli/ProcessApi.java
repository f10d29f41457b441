package io.scrimplb.app.core.cli;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.core.config.LoadedConfig;
import io.scrimplb.app.model.schema.QuotedText;
import io.scrimplb.app.model.schema.Suggestion;
import io.scrimplb.membership.Role;
import io.scrimplb.seed.io.IoErrorText;
import io.scrimplb.seed.io.JsonBinding;
import io.scrimplb.seed.io.JsonBindingException;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The admin API of the process that a command asks. Errors are a {@link CommandFailure} in one line. */
public final class ProcessApi {
    public static final String APPLICATIONS = "/api/v1/applications";

    private static final int NOT_FOUND = 404;
    /** Other load balancers may have to be asked for the answer. */
    private static final Duration ANSWER = Duration.ofSeconds(5);
    /** A change waits until the other load balancers have it. */
    private static final Duration CHANGE = Duration.ofSeconds(20);

    private final AdminClient client;

    public ProcessApi(AdminClient client) {
        this.client = client;
    }

    /** The process that the configuration names. If it does not name a role, the load balancer on this machine or else the backend. */
    public static ProcessApi find(LoadedConfig loaded) {
        return one(ProcessSearch.of(loaded), "load balancer or backend");
    }

    /** The process in this role on this machine, or the one at the configured address. */
    public static ProcessApi of(LoadedConfig loaded, Role role) {
        return one(ProcessSearch.of(loaded, role), role == Role.BACKEND ? "backend" : "load balancer");
    }

    private static ProcessApi one(ProcessSearch search, String what) {
        return new ProcessApi(search.one()
                .orElseThrow(() -> new CommandFailure("no " + what + " responds at " + search.places() + "; "
                        + ProcessSearch.ADVICE + ". Run 'scrimp doctor' to find the cause")));
    }

    /** Where the process is asked, for messages. */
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

    /** As {@link #get(String)}, followed by {@link #bind}. */
    public <T> T get(String target, Class<T> type) {
        return bind(get(target), type);
    }

    /** Changes something by a JSON merge patch (RFC 7396), and returns the answer. */
    public JsonNode patch(String target, JsonNode patch) {
        return change("PATCH", target, patch);
    }

    /** Sends a request that only a load balancer takes, and returns the answer. */
    public JsonNode post(String target, JsonNode body) {
        return change("POST", target, body);
    }

    private JsonNode change(String method, String target, JsonNode body) {
        return ask(() -> client.send(method, target, body.toString(), CHANGE))
                .orElseThrow(() -> new CommandFailure(address() + " is not a load balancer"));
    }

    /** As {@link #post}, without a body. Empty if the process does not have this resource. */
    public Optional<JsonNode> postIfThere(String target) {
        return ask(() -> client.send("POST", target, "", CHANGE));
    }

    /**
     * What the load balancers know about an application.
     *
     * @throws CommandFailure that suggests another name if there is none with this one
     */
    public JsonNode application(String name) {
        return find(APPLICATIONS + "/" + encoded(name))
                .orElseThrow(() -> unknown(name, get(APPLICATIONS).path("applications")));
    }

    /** @param applications those that exist, each with its {@code name} */
    public static CommandFailure unknown(String name, JsonNode applications) {
        List<String> names = new ArrayList<>();
        applications.forEach(one -> names.add(one.path("name").asText()));
        return new CommandFailure("there is no application " + QuotedText.quote(name) + Suggestion.hint(name, names)
                + "; 'scrimp status' lists them");
    }

    /** A text as a segment of a path or as the value of a parameter. */
    public static String encoded(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
    }

    /** Empty if the process does not have this resource. */
    public Optional<JsonNode> find(String target) {
        return ask(() -> client.get(target, ANSWER));
    }

    /**
     * Reads a response, or a part of it, as a record.
     *
     * @throws CommandFailure if the response does not have that form
     */
    public static <T> T bind(JsonNode response, Class<T> type) {
        try {
            return JsonBinding.STANDARD.fromTree(response, type);
        } catch (JsonBindingException e) {
            throw new CommandFailure("cannot read the response of the running process (" + e.getMessage()
                    + "); check that it has the same version as this command");
        }
    }

    @FunctionalInterface
    private interface Question {
        AdminClient.Reply ask() throws IOException;
    }

    /** Empty if the process does not have this resource. */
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
