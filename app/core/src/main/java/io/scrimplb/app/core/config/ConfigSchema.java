package io.scrimplb.app.core.config;

import io.scrimplb.app.core.config.ConfigSection.Place;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.ValueType;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.membership.Role;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** All keys of the configuration file: the common ones, and the sections of the feature modules. Immutable. */
public final class ConfigSchema {
    private final List<ConfigSection> sections;
    private final ObjectType loadBalancer;
    private final ObjectType backend;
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
        List<Key<?>> keys = new ArrayList<>(ScrimpSchema.ROOT.keys());
        replaceType(keys, ScrimpSchema.LOAD_BALANCER_CONFIG, loadBalancer);
        replaceType(keys, ScrimpSchema.BACKEND_CONFIG, backend);
        this.root = new ObjectType(true, keys);
    }

    private static void replaceType(List<Key<?>> keys, Key<Values> key, ObjectType type) {
        // Compare names, because the first call of a record's equals() costs a command 20 ms.
        keys.replaceAll(other -> other.matches(key.name()) ? Key.of(key.name(), type, key.doc()) : other);
    }

    /** Returns the sections that belong in {@code load-balancer-config} or in {@code backend-config}, depending on the role. */
    public List<ConfigSection> sections(Role role) {
        return sections.stream()
                .filter(section -> section.place().role() == role)
                .toList();
    }

    /** Returns the parsed values of the configuration sections at {@code place}. Absent sections are skipped. */
    Map<ConfigSection, Values> presentSections(Place place, Values root) {
        Optional<Values> parent =
                root.find(place == Place.BACKEND ? ScrimpSchema.BACKEND_CONFIG : ScrimpSchema.LOAD_BALANCER_CONFIG);
        Map<ConfigSection, Values> present = new LinkedHashMap<>();
        for (ConfigSection section : sections) {
            if (section.place() == place && parent.isPresent()) {
                parent.get()
                        .find(section.key())
                        .ifPresent(
                                value -> present.put(section, value instanceof Values object ? object : parent.get()));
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

    /**
     * Returns a description of the whole configuration file, including the sections of feature modules.
     *
     * <p>Do not parse with this type, because it contains copies of some {@code Key} constants and lookups will fail.
     * Use {@link ScrimpSchema#ROOT} and {@link #typeOf} instead.
     */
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
        if (key == ScrimpSchema.BACKEND_CONFIG) {
            return backend;
        }
        return key == ScrimpSchema.LOAD_BALANCER_CONFIG ? loadBalancer : key.type();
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
}
