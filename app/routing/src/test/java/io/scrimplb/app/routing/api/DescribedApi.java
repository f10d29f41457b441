package io.scrimplb.app.routing.api;

import static io.scrimplb.testing.Patience.PATIENCE;

import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SpecificationVersion;
import io.scrimplb.app.platform.admin.Operator;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Compares what an admin address says about itself in {@code openapi.json} with what it does. */
public final class DescribedApi {
    private static final ObjectMapper JSON = new ObjectMapper();
    /** So that there is something to read, and nothing is deleted before it is read. */
    private static final List<String> ORDER = List.of("put", "patch", "post", "get", "delete");

    private final URI address;
    private final String token;
    private final ObjectNode document;
    /** Values of earlier answers that later requests need, such as the id of a revision. */
    private final Map<String, String> seen = new HashMap<>();

    /** @param address such as {@code http://127.0.0.1:9494/} */
    public DescribedApi(URI address) throws IOException, InterruptedException {
        this(address, "");
    }

    /** @param token the admin-token; empty to make changes through the Unix socket */
    public DescribedApi(URI address, String token) throws IOException, InterruptedException {
        this.address = address;
        this.token = token;
        this.document = (ObjectNode) JSON.readTree(
                send("GET", "/api/v1/openapi.json", null).body().replace("#/components/schemas/", "#/$defs/"));
        closeSchemas(document.path("components"));
        closeSchemas(document.path("paths"));
    }

    /** A method of a path. */
    public record Operation(String path, String method, JsonNode description) {
        @Override
        public String toString() {
            return method + " " + path;
        }
    }

    public List<Operation> operations() {
        List<Operation> operations = new ArrayList<>();
        document.path("paths")
                .properties()
                .forEach(path -> path.getValue().properties().stream()
                        .filter(method -> ORDER.contains(method.getKey()))
                        .forEach(method ->
                                operations.add(new Operation(path.getKey(), method.getKey(), method.getValue()))));
        operations.sort(Comparator.comparingInt(operation -> ORDER.indexOf(operation.method())));
        return operations;
    }

    /** Sends the request of the examples, and says how the answer differs from the description; empty if it fits. */
    public String difference(Operation operation) throws IOException, InterruptedException {
        if (operation.description().path("summary").asText().isEmpty()) {
            return "is not described in src/main/resources/io/scrimplb/app/platform/admin/openapi of its module";
        }
        List<JsonNode> parameters = new ArrayList<>();
        operation.description().path("parameters").forEach(parameter -> parameters.add(resolved(parameter)));
        document.path("paths")
                .path(operation.path())
                .path("parameters")
                .forEach(parameter -> parameters.add(resolved(parameter)));
        String target = operation.path();
        String query = "";
        for (JsonNode parameter : parameters) {
            String name = parameter.path("name").asText();
            if (parameter.path("example").isMissingNode()) {
                continue;
            }
            String example = URLEncoder.encode(
                    seen.getOrDefault(name, parameter.path("example").asText()), StandardCharsets.UTF_8);
            if (parameter.path("in").asText().equals("path")) {
                target = target.replace("{" + name + "}", example);
            } else if (parameter.path("in").asText().equals("query")) {
                query += (query.isEmpty() ? "?" : "&") + name + "=" + example;
            }
        }
        if (target.contains("{")) {
            return "has a variable without a parameter that has an example";
        }
        JsonNode body = resolved(operation.description().path("requestBody")).at("/content/application~1json/example");
        return difference(
                operation,
                send(operation.method().toUpperCase(), target + query, body.isMissingNode() ? null : body.toString()));
    }

    private String difference(Operation operation, HttpResponse<String> answer) throws IOException {
        JsonNode responses = operation.description().path("responses");
        JsonNode response = resolved(responses.path(Integer.toString(answer.statusCode())));
        if (response.isMissingNode() && answer.statusCode() != 500) {
            response = resolved(responses.path("default"));
        }
        if (response.isMissingNode()) {
            return "answers " + answer.statusCode() + " " + answer.body();
        }
        String type = answer.headers().firstValue("Content-Type").orElse("").replaceAll(";.*", "");
        JsonNode schema = response.path("content").path(type).path("schema");
        if (schema.isMissingNode()) {
            return "answers " + answer.statusCode() + " as " + type;
        }
        if (!type.equals("application/json")) {
            return "";
        }
        JsonNode content = JSON.readTree(answer.body());
        if (content.path("revision").isTextual()) {
            seen.put("revision", content.path("revision").asText());
        }
        // The schema may refer to others.
        ObjectNode whole = JSON.createObjectNode();
        whole.set("$defs", document.at("/components/schemas"));
        whole.set("allOf", JSON.createArrayNode().add(schema));
        return String.join(
                "; ",
                SchemaRegistry.withDefaultDialect(SpecificationVersion.DRAFT_2020_12)
                        .getSchema(whole)
                        .validate(content)
                        .stream()
                        .map(Object::toString)
                        .toList());
    }

    private JsonNode resolved(JsonNode node) {
        return node.has("$ref")
                ? document.at(JsonPointer.compile(
                        node.get("$ref").asText().substring(1).replace("/$defs/", "/components/schemas/")))
                : node;
    }

    /** A field that is not described is a difference, too. */
    private void closeSchemas(JsonNode node) {
        if (node instanceof ObjectNode schema) {
            join(schema);
            if (schema.path("properties").isObject() && !schema.has("additionalProperties")) {
                schema.put("additionalProperties", false);
            }
        }
        node.forEach(this::closeSchemas);
    }

    /** Replaces {@code allOf} by one schema, because each part alone would refuse the fields of the others. */
    private void join(ObjectNode schema) {
        JsonNode parts = schema.remove("allOf");
        if (parts == null) {
            return;
        }
        for (JsonNode part : parts) {
            ObjectNode whole = resolved(part).deepCopy();
            join(whole);
            schema.withObject("/properties").setAll((ObjectNode) whole.path("properties"));
            schema.withArray("/required").addAll((ArrayNode) whole.withArray("/required"));
        }
    }

    private HttpResponse<String> send(String method, String target, String body)
            throws IOException, InterruptedException {
        return Operator.send(HttpRequest.newBuilder(address.resolve(target))
                .timeout(PATIENCE)
                .header("Authorization", "Bearer " + token)
                .method(
                        method,
                        body == null ? HttpRequest.BodyPublishers.noBody() : HttpRequest.BodyPublishers.ofString(body))
                .build());
    }
}
