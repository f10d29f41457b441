package io.scrimplb.app.routing.api;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLFactory;
import io.scrimplb.app.platform.process.GeneratedPage;
import io.scrimplb.app.platform.process.MainSources;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The OpenAPI description of all roles, as a page. */
final class ApiReference {
    private static final String JSON = "/content/application~1json/schema";

    private final ObjectNode document = JsonNodeFactory.instance.objectNode();
    private final List<Call> calls = new ArrayList<>();
    private final Set<String> linked = new TreeSet<>();

    private record Call(String name, String role, JsonNode description, List<JsonNode> parameters) {}

    /** @param running has the roles. A call that it lacks names its role in the file */
    ApiReference(DescribedApi running) throws IOException {
        for (Path file : MainSources.withEnding(".yaml")) {
            new ObjectMapper(new YAMLFactory()).readerForUpdating(document).readValue(file.toFile());
        }
        Map<String, JsonNode> roles = new HashMap<>();
        running.operations().forEach(call -> roles.put(call.toString(), call.description()));
        document.path("paths")
                .forEachEntry((path, methods) -> methods.forEachEntry((method, call) -> {
                    if (call.has("summary") && path.matches("/(api/.*|healthz|readyz|metrics)")) {
                        String name = method.toUpperCase(Locale.ROOT) + " " + path;
                        JsonNode role =
                                roles.getOrDefault(method + " " + path, call).path("x-role");
                        calls.add(new Call(
                                name,
                                Objects.requireNonNull(role.textValue(), name + " has no x-role"),
                                call,
                                Stream.of(methods, call)
                                        .flatMap(owner ->
                                                owner.path("parameters").valueStream())
                                        .map(this::resolved)
                                        .toList()));
                    }
                }));
    }

    String markdown() {
        StringBuilder page = new StringBuilder(GeneratedPage.head("API calls", "the OpenAPI description"));
        page.append("[Admin API](api.md) says how to reach them. "
                + document.at("/info/description").asText() + "\n\n");
        page.append("| Call | Role | Does |\n|---|---|---|\n");
        for (Call call : calls) {
            String anchor = call.name()
                    .toLowerCase(Locale.ROOT)
                    .replaceAll("[/{}.]", "")
                    .replace(' ', '-');
            page.append("| [`%s`](#%s) | %s | %s |\n"
                    .formatted(
                            call.name(),
                            anchor,
                            call.role(),
                            call.description().path("summary").asText()));
        }
        for (Call call : calls) {
            page.append(
                    "\n## " + call.name() + "\n\n" + sentence(call.description().path("summary"))
                            + sentence(call.description().path("description")));
            page.append("\n")
                    .append(table(
                            "Parameter",
                            call.parameters().stream()
                                    .map(parameter -> row(
                                            parameter.path("name").asText(),
                                            parameter.path("schema"),
                                            parameter.path("description").asText(),
                                            parameter.path("required").asBoolean()))
                                    .collect(Collectors.joining())));
            page.append(shape(
                    "Body", resolved(call.description().path("requestBody")).at(JSON)));
            call.description().path("responses").properties().stream()
                    .filter(response -> response.getKey().startsWith("2"))
                    .findFirst()
                    .ifPresent(response -> page.append(
                            shape("Answer", resolved(response.getValue()).at(JSON))));
        }
        Map<String, String> objects = new TreeMap<>();
        while (objects.size() < linked.size()) {
            for (String name : List.copyOf(linked)) {
                JsonNode schema = document.at("/components/schemas/" + name);
                String about = sentence(schema.path("description"));
                objects.put(
                        name,
                        "\n## " + name + "\n" + (about.isEmpty() ? "" : "\n" + about + "\n") + shape("Field", schema));
            }
        }
        return (page + "\n# Objects\n" + String.join("", objects.values())).replace(" \n", "\n");
    }

    private String shape(String title, JsonNode schema) {
        if (schema.has("$ref")) {
            return "\n" + title + ": " + type(schema) + "\n";
        }
        return table(title, rows("", schema, title.equals("Body")));
    }

    private String rows(String path, JsonNode schema, boolean sent) {
        StringBuilder rows = new StringBuilder();
        for (JsonNode part : schema.path("allOf")) {
            rows.append(
                    part.has("$ref")
                            ? "| " + (path.isEmpty() ? "…" : "`" + path + "`…") + " | | The fields of " + type(part)
                                    + " |\n"
                            : rows(path, part, sent));
        }
        schema.path("properties").forEachEntry((name, field) -> {
            rows.append(row(
                    path + name,
                    field,
                    field.path("description").asText(),
                    sent && required(schema).contains(name)));
            rows.append(rows(path + name + ".", field.has("items") ? field.get("items") : field, sent));
        });
        return rows.toString();
    }

    private String row(String name, JsonNode schema, String description, boolean required) {
        String type = type(schema)
                + (required ? ", required" : "")
                + (schema.has("default")
                        ? ", by default `" + schema.get("default").asText() + "`"
                        : "");
        return "| `" + name + "` | " + type + " | " + description.replace("|", "\\|") + " |\n";
    }

    private String type(JsonNode schema) {
        JsonNode whole = resolved(schema);
        if (schema.has("$ref") && (whole.has("properties") || whole.has("allOf"))) {
            String name = schema.get("$ref").asText().replaceAll(".*/", "");
            linked.add(name);
            return "[" + name + "](#" + name.toLowerCase(Locale.ROOT) + ")";
        }
        if (whole.has("enum")) {
            return texts(whole.get("enum"))
                    .map(value -> "`" + (value.isEmpty() ? "\"\"" : value) + "`")
                    .collect(Collectors.joining(", "));
        }
        if (whole.has("items")) {
            return "list of " + type(whole.get("items"));
        }
        if (whole.path("additionalProperties").isObject()) {
            return "map of " + type(whole.get("additionalProperties"));
        }
        return whole.path("format")
                .asText(whole.has("type") ? texts(whole.get("type")).collect(Collectors.joining(" or ")) : "object");
    }

    private static String table(String title, String rows) {
        return rows.isEmpty() ? "" : "\n| " + title + " | Type | Means |\n|---|---|---|\n" + rows;
    }

    private static String sentence(JsonNode text) {
        return text.isMissingNode() ? "" : text.asText().replaceAll("\\.$", "") + ". ";
    }

    private static List<String> required(JsonNode schema) {
        return texts(schema.path("required")).sorted().toList();
    }

    private static Stream<String> texts(JsonNode oneOrMany) {
        return (oneOrMany.isTextual() ? Stream.of(oneOrMany) : oneOrMany.valueStream()).map(JsonNode::asText);
    }

    private JsonNode resolved(JsonNode node) {
        return node.has("$ref") ? resolved(document.at(node.get("$ref").asText().substring(1))) : node;
    }
}
