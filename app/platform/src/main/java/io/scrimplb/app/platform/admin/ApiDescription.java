package io.scrimplb.app.platform.admin;

import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLFactory;
import io.scrimplb.app.platform.admin.ResourceTable.Page;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Generates the OpenAPI 3.1 description of this process's admin API. Thread-safe.
 *
 * <p>The description is assembled from YAML files in the {@code openapi} resource directory. The file {@code NAME.yaml}
 * documents the paths under {@code /api/v1/NAME}, and is loaded if this process serves any of them.
 */
final class ApiDescription {
    static final String PATH = "/api/v1/openapi.json";

    /** Name of the file that holds the common OpenAPI definitions. */
    private static final String COMMON = "admin";

    private static final Pattern GROUP = Pattern.compile("/api/v1/([a-z-]+).*");

    private final List<Page> pages;
    /** The description, generated on the first request. */
    private byte @Nullable [] json;

    /**
     * @param pages the admin pages that this process serves. The list is not read until the description is first
     *     requested, so pages added before then are included
     */
    ApiDescription(List<Page> pages) {
        this.pages = pages;
    }

    synchronized Reply reply() throws IOException {
        byte[] created = json;
        if (created == null) {
            ObjectNode all = read();
            ObjectNode written = all.withObject("/paths");
            all.set("paths", ofThisProcess(written));
            created = all.toString().getBytes(StandardCharsets.UTF_8);
            json = created;
        }
        return Reply.json(200, created);
    }

    /**
     * Returns the documentation of only those paths that this process serves. For example, a load balancer omits the
     * paths that exist only on a backend.
     */
    private ObjectNode ofThisProcess(ObjectNode written) {
        ObjectNode paths = written.objectNode();
        for (Page page : pages) {
            String method = page.method().toLowerCase(Locale.ROOT);
            ObjectNode path = paths.withObject(JsonPointer.empty().appendProperty(page.path()));
            JsonNode known = written.path(page.path());
            if (known.has("parameters")) {
                path.set("parameters", known.get("parameters"));
            }
            ObjectNode operation = path.putObject(method);
            merge(known.path(method), operation);
            operation.put("x-role", page.access().role());
            if (page.access() == Access.PUBLIC) {
                operation.putArray("security");
            }
        }
        return paths;
    }

    private ObjectNode read() throws IOException {
        Set<String> files = new LinkedHashSet<>(Set.of(COMMON));
        pages.stream()
                .map(page -> GROUP.matcher(page.path()))
                .filter(Matcher::matches)
                .forEach(group -> files.add(group.group(1)));
        ObjectMapper yaml = new ObjectMapper(new YAMLFactory());
        ObjectNode all = yaml.createObjectNode();
        for (String file : files) {
            try (InputStream in = ApiDescription.class.getResourceAsStream("openapi/" + file + ".yaml")) {
                if (in != null) {
                    merge(yaml.readTree(in), all);
                }
            }
        }
        return all;
    }

    private static void merge(JsonNode from, ObjectNode into) {
        from.properties().forEach(field -> {
            if (into.get(field.getKey()) instanceof ObjectNode same
                    && field.getValue().isObject()) {
                merge(field.getValue(), same);
            } else {
                into.set(field.getKey(), field.getValue());
            }
        });
    }
}
