package io.scrimplb.app.platform.config.application;

import io.scrimplb.app.model.application.AllowedDirs;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.NamedEndpoint;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.model.schema.ConfigException;
import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.ConfigNode.Mapping;
import io.scrimplb.app.model.schema.ConfigNode.Scalar;
import io.scrimplb.app.model.schema.DocumentParser;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.SchemaReader;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.app.platform.config.file.Substitution;
import io.scrimplb.proxy.spec.Capacity;
import java.net.InetAddress;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The body of an admin API request that announces an application. The format is an entry of {@code
 * applications}, with the extra keys {@code address}, {@code cpu} and {@code memory}. The body is untrusted, so it may not refer to local
 * files or environment variables.
 *
 * @param address the application's address, or empty to use the request's source address
 */
public record AnnouncementRequest(Application application, Optional<InetAddress> address) {
    private static final String BODY = "body";

    private static final Key<InetAddress> ADDRESS = Key.of(
            "address", NetworkTypes.ADDRESS, "Address of the application. Default: the source address of the request.");

    private static final Key<Double> CPU = Key.of("cpu", ScalarTypes.CORES, "CPU cores of the server, for 'drf'.");
    private static final Key<Long> MEMORY =
            Key.of("memory", ScalarTypes.size(1, 1L << 50), "Memory of the server, for 'drf'.");
    private static final ObjectType TYPE = ApplicationSchema.withCommon(
            ApplicationSchema.NAME, ApplicationSchema.APPLICATION_PORT, ADDRESS, CPU, MEMORY);

    /**
     * Parses and validates a request body.
     *
     * @param name the application name, which the body may repeat
     * @param json a JSON object
     */
    public static AnnouncementRequest read(String name, String json) throws ConfigException {
        ProblemList problems = new ProblemList();
        if (json.isBlank()) {
            problems.add(
                    ValueOrigin.DEFAULT,
                    "",
                    "the body is empty; send an application definition, such as {\"port\": 8080}");
            throw new ConfigException(problems.list());
        }
        Optional<Values> read = new DocumentParser(BODY, problems)
                .parse(json, false)
                .map(node -> Substitution.withoutEnvironment(problems).apply(node))
                .map(node -> named(name, node, problems))
                .flatMap(node -> new SchemaReader(problems, DocumentSchema::typeOf).read(TYPE, node, ""));
        read.ifPresent(values -> new ApplicationChecks(problems).checkApplications(List.of(values)));
        if (read.filter(values -> values.has(CPU) != values.has(MEMORY)).isPresent()) {
            problems.add(ValueOrigin.DEFAULT, "", "set both cpu and memory, such as {\"cpu\": 2, \"memory\": \"4g\"}");
        }
        if (!problems.isEmpty() || read.isEmpty()) {
            throw new ConfigException(problems.list());
        }
        Values values = read.get();
        Application application = ApplicationSchema.toConfig(values, AllowedDirs.ANY);
        if (values.has(CPU)) {
            var capacity = new Capacity(
                    values.find(CPU).orElseThrow(), values.find(MEMORY).orElseThrow());
            application = application.at(
                    application.applicationPort(),
                    NamedEndpoint.of(application.endpointName(), null).withCapacity(capacity));
        }
        return new AnnouncementRequest(application, values.find(ADDRESS));
    }

    private static ConfigNode named(String name, ConfigNode node, ProblemList problems) {
        if (!(node instanceof Mapping mapping)) {
            return node;
        }
        String key = ApplicationSchema.NAME.name();
        Scalar own = Scalar.of(ValueOrigin.DEFAULT, name);
        ConfigNode.Entry written = mapping.entries().get(key);
        if (written != null
                && !(written.value() instanceof Scalar scalar && scalar.text().equals(name))) {
            problems.add(
                    written.keyOrigin(),
                    key,
                    "differs from " + QuotedText.quote(name)
                            + " in the path; remove this field from the body, or correct the path");
        }
        Map<String, ConfigNode.Entry> entries = new LinkedHashMap<>(mapping.entries());
        entries.put(key, new ConfigNode.Entry(own.origin(), own));
        return new Mapping(mapping.origin(), entries);
    }
}
