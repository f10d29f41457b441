package io.scrimplb.app.platform.config;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.schema.BadValueException;
import io.scrimplb.app.model.schema.ConfigJson;
import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.ConfigNode.Mapping;
import io.scrimplb.app.model.schema.ConfigNode.Scalar;
import io.scrimplb.app.model.schema.ConfigNode.Sequence;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.Suggestion;
import io.scrimplb.app.model.schema.ValueType;
import io.scrimplb.app.model.schema.ValueType.ListType;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.app.platform.certificates.CertificateChains;
import io.scrimplb.app.platform.certificates.Pem;
import io.scrimplb.app.platform.certificates.PemException;
import io.scrimplb.app.platform.config.application.ApplicationSchema;
import io.scrimplb.app.platform.config.file.PemTypes;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The part of one load balancer's configuration that describes the cluster, and that the other load balancers adopt.
 *
 * <p>A <em>setting</em> is the unit that is adopted or overruled as a whole. It is a top-level key such as {@code alerts},
 * or the entries of a list that have one name, such as {@code logins/sso}. The values depend on no variable and no CA file.
 *
 * @param values the value of each setting, by its name
 * @param localKeys the value of {@code local-settings}, if that key is set
 * @param proxies the keys that name trusted proxies, as they were written. They are not shared, but an invitation shows them
 * @param context the keys that are not shared, but on which the validity of shared ones depends
 */
public record ClusterSettings(
        Map<String, ConfigNode> values,
        Optional<List<String>> localKeys,
        Map<String, JsonNode> proxies,
        Mapping context) {
    /** The key under which certificate files are shared. They are not among the values, because they change without a reload. */
    public static final String CERTIFICATES = "certificates";

    public static final String STATIC_BACKENDS = "static-backends";

    /** Collects the settings of a valid configuration. Reads the CA files that it names. */
    public static ClusterSettings of(Values root, ConfigSchema schema) {
        Map<String, ConfigNode> values = new LinkedHashMap<>();
        for (Key<?> key : schema.clusterKeys()) {
            root.written(List.of(key)).find(key, ConfigNode.class).ifPresent(written -> {
                ConfigNode portable = withAuthorities(key.type(), written);
                values.putAll(hasNamedEntries(key) ? byName(key, portable) : Map.of(key.name(), portable));
            });
        }
        Key<List<String>> local = LoadBalancerSchema.LOCAL_SETTINGS;
        Map<String, JsonNode> proxies = new LinkedHashMap<>();
        root.written(List.of(LoadBalancerSchema.TRUSTED_PROXIES, LoadBalancerSchema.IDENTITY_PROXIES))
                .entries()
                .forEach((key, entry) -> proxies.put(key, ConfigJson.toJson(entry.value())));
        return new ClusterSettings(
                values,
                root.find(local).filter(keys -> root.has(local)),
                proxies,
                root.written(List.of(TlsSchema.HTTPS_REDIRECT_PORT)));
    }

    /** Returns the top-level key that a setting belongs to. */
    public static String keyOf(String setting) {
        return setting.split("/", 2)[0];
    }

    /** Returns the name of the setting that has the entries with the given name in a list. */
    public static String nameOf(String key, String entry) {
        return key + "/" + entry;
    }

    /** Returns whether a setting is neither passed to the other load balancers nor taken from them. */
    public boolean isLocal(String setting) {
        return localKeys.orElse(List.of()).contains(keyOf(setting));
    }

    static void checkLocalKeys(Values root, ConfigSchema schema, ProblemList problems) {
        Key<List<String>> local = LoadBalancerSchema.LOCAL_SETTINGS;
        for (String key : root.find(local).orElse(List.of())) {
            List<String> known = Stream.concat(schema.clusterKeys().stream().map(Key::name), Stream.of(CERTIFICATES))
                    .toList();
            if (!known.contains(key)) {
                problems.add(
                        root,
                        local,
                        QuotedText.quote(key) + " is not a top-level key that load balancers share"
                                + Suggestion.hint(key, known) + "; correct or remove it");
            }
        }
    }

    private static boolean hasNamedEntries(Key<?> key) {
        return key.type() instanceof ListType<?> list
                && list.element() instanceof ObjectType entry
                && entry.keys().stream().anyMatch(member -> member.matches(ApplicationSchema.NAME.name()));
    }

    private static Map<String, ConfigNode> byName(Key<?> key, ConfigNode list) {
        Map<String, List<ConfigNode>> entries = new LinkedHashMap<>();
        for (ConfigNode entry : list instanceof Sequence sequence ? sequence.elements() : List.of(list)) {
            String name = ((Mapping) entry)
                    .find(ApplicationSchema.NAME, Scalar.class)
                    .orElseThrow()
                    .text();
            entries.computeIfAbsent(nameOf(key.name(), ApplicationVersion.nameIn(name)), first -> new ArrayList<>())
                    .add(entry);
        }
        Map<String, ConfigNode> settings = new LinkedHashMap<>();
        entries.forEach((name, named) -> settings.put(name, new Sequence(list.origin(), named)));
        return settings;
    }

    /** Replaces the name of each CA file with the certificates in it. */
    private static ConfigNode withAuthorities(ValueType<?> type, ConfigNode node) {
        if (type instanceof ListType<?> list) {
            return node instanceof Sequence sequence
                    ? new Sequence(
                            node.origin(),
                            sequence.elements().stream()
                                    .map(element -> withAuthorities(list.element(), element))
                                    .toList())
                    : withAuthorities(list.element(), node);
        }
        if (type instanceof ObjectType object && node instanceof Mapping mapping) {
            Map<String, ConfigNode.Entry> entries = new LinkedHashMap<>(mapping.entries());
            for (Key<?> key : object.keys()) {
                entries.computeIfPresent(
                        key.name(),
                        (name, entry) ->
                                new ConfigNode.Entry(entry.keyOrigin(), withAuthorities(key.type(), entry.value())));
            }
            return new Mapping(node.origin(), entries);
        }
        boolean namesAuthorities = type == PemTypes.AUTHORITIES || type == PemTypes.UNREAD_AUTHORITIES;
        return namesAuthorities && node instanceof Scalar file && file.kind() == ConfigNode.Kind.TEXT
                ? certificatesIn(file)
                : node;
    }

    private static Scalar certificatesIn(Scalar file) {
        try (InputStream in = Files.newInputStream(ScalarTypes.FILE.parse(file.text()))) {
            return Scalar.of(file.origin(), Pem.of(CertificateChains.read(in.readNBytes(Pem.MAX_BYTES + 1))));
        } catch (IOException | BadValueException | PemException reportedWhereItIsUsed) {
            return file;
        }
    }

    /** Omits the values, which may be secret. */
    @Override
    public String toString() {
        return "settings " + values.keySet();
    }
}
