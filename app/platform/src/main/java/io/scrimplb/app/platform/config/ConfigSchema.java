package io.scrimplb.app.platform.config;

import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.ValueType;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.app.platform.config.ConfigSection.Place;
import io.scrimplb.app.platform.config.settings.SettingsSchema;
import io.scrimplb.membership.Role;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** All keys of the configuration file: the common ones, and the sections of the feature modules. Immutable. */
public final class ConfigSchema {
    private final List<ConfigSection> sections;
    private final List<Key<?>> loadBalancer;
    private final List<Key<?>> backend;
    private final ObjectType root;

    /**
     * Creates the schema.
     *
     * @param sections the sections, in the order in which {@code config show} and the reference page list them
     */
    public ConfigSchema(List<ConfigSection> sections) {
        this.sections = List.copyOf(sections);
        this.loadBalancer = LoadBalancerSchema.with(sections);
        this.backend = ScrimpSchema.backendWith(Place.BACKEND.keysOf(sections));
        List<Key<?>> keys = new ArrayList<>(ScrimpSchema.MEMBER);
        keys.addAll(loadBalancer);
        keys.addAll(backend);
        this.root = new ObjectType(true, keys);
    }

    /** Returns the parsed values of the configuration sections at {@code place}. Absent sections are skipped. */
    Map<ConfigSection, Values> presentSections(Place place, Values root) {
        Map<ConfigSection, Values> present = new LinkedHashMap<>();
        for (ConfigSection section : sections) {
            if (section.place() == place) {
                root.find(section.key())
                        .ifPresent(value -> present.put(section, value instanceof Values object ? object : root));
            }
        }
        return present;
    }

    /**
     * Converts the feature modules' sections for {@code role} into their configuration records. The configuration must
     * already have passed validation.
     */
    List<Record> toRecords(Role role, Values root) {
        List<Record> records = new ArrayList<>();
        for (Place place : Place.values()) {
            if (place.role() == role) {
                presentSections(place, root).forEach((section, values) -> records.add(section.toConfig(values, root)));
            }
        }
        return records;
    }

    /** Returns the keys that configure a load balancer, or those for this machine's applications. */
    public List<Key<?>> keys(Role role) {
        return role == Role.LOAD_BALANCER ? loadBalancer : backend;
    }

    /** Returns the keys that describe the cluster, in the order of the file. See {@link ClusterSettings}. */
    List<Key<?>> clusterKeys() {
        List<Key<?>> wanted = new ArrayList<>(SettingsSchema.DEFAULTS);
        wanted.addAll(List.of(
                TlsSchema.PLAIN_PORTS,
                LoadBalancerSchema.ALLOWED_LISTEN_PORTS,
                LoadBalancerSchema.ALLOWED_DOMAINS,
                LoadBalancerSchema.STATIC_BACKENDS));
        sections.stream().filter(ConfigSection::describesCluster).forEach(section -> wanted.add(section.key()));
        return loadBalancer.stream()
                .filter(key -> wanted.stream().anyMatch(other -> other == key))
                .toList();
    }

    /** Returns the type of the whole configuration file. */
    public ObjectType root() {
        return root;
    }

    /**
     * Returns the type with which to parse a key. The type of {@code provider-config} depends on the sibling {@code
     * provider} key.
     */
    public ValueType<?> typeOf(Key<?> key, Values siblings) {
        if (key.type() == ProviderSchema.ANY) {
            return siblings.findWritten(ProviderSchema.PROVIDER_TYPE)
                    .flatMap(ProviderSchema::of)
                    .orElse(ProviderSchema.ANY);
        }
        return key.type();
    }

    /** Returns whether the setting at {@code path} is a secret. Secrets must not appear in messages. */
    public boolean isSecret(String path) {
        return isSecret(root, "", path.replaceAll("\\[[0-9]+]", ""));
    }

    private static boolean isSecret(ObjectType type, String above, String path) {
        for (Key<?> key : type.keys()) {
            String name = Values.join(above, key.name());
            ValueType<?> element = key.type() instanceof ValueType.ListType<?> list ? list.element() : key.type();
            if (element instanceof ObjectType inner ? isSecret(inner, name, path) : key.secret() && name.equals(path)) {
                return true;
            }
        }
        return false;
    }

    public List<ConfigSection> sections() {
        return sections;
    }
}
