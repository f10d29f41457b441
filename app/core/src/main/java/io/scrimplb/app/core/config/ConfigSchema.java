package io.scrimplb.app.core.config;

import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.ValueType;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.membership.Role;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** All keys of the configuration file: the common ones, and the sections of the feature modules. Immutable. */
public final class ConfigSchema {
    private final List<ConfigSection> sections;
    private final ObjectType loadBalancer;
    private final ObjectType backend;
    private final ObjectType root;

    /** @param sections in the order in which {@code config show} and the reference page list them */
    public ConfigSchema(List<ConfigSection> sections) {
        this.sections = List.copyOf(sections);
        this.loadBalancer = LoadBalancerSchema.with(keys(Role.LOAD_BALANCER));
        this.backend = ScrimpSchema.backendWith(keys(Role.BACKEND));
        List<Key<?>> keys = new ArrayList<>(ScrimpSchema.ROOT.keys());
        replaceType(keys, ScrimpSchema.LOAD_BALANCER_CONFIG, loadBalancer);
        replaceType(keys, ScrimpSchema.BACKEND_CONFIG, backend);
        this.root = new ObjectType(true, keys);
    }

    private static void replaceType(List<Key<?>> keys, Key<Values> key, ObjectType type) {
        keys.set(keys.indexOf(key), Key.of(key.name(), type, key.doc()));
    }

    /** The sections in the object of a role. */
    List<ConfigSection> sections(Role role) {
        return sections.stream().filter(section -> section.role() == role).toList();
    }

    /** The keys of the sections in the object of a role. */
    List<Key<?>> keys(Role role) {
        List<Key<?>> keys = new ArrayList<>();
        for (ConfigSection section : sections(role)) {
            keys.add(section.key());
        }
        return keys;
    }

    /** The sections of a role that are present in a configuration, with their values. */
    Map<ConfigSection, Values> presentSections(Role role, Values root) {
        Key<Values> parent = role == Role.BACKEND ? ScrimpSchema.BACKEND_CONFIG : ScrimpSchema.LOAD_BALANCER_CONFIG;
        Map<ConfigSection, Values> present = new LinkedHashMap<>();
        for (ConfigSection section : sections(role)) {
            root.find(parent)
                    .flatMap(object -> object.find(section.key()))
                    .ifPresent(values -> present.put(section, values));
        }
        return present;
    }

    /** Converts the sections of a role to their records. Call it only if there are no problems. */
    List<Record> toRecords(Role role, Values root) {
        List<Record> records = new ArrayList<>();
        presentSections(role, root).forEach((section, values) -> records.add(section.toConfig(values, root)));
        return records;
    }

    /** The type of the whole file. To read a file, use {@link ScrimpSchema#ROOT} with {@link #typeOf}, because values are found by their keys. */
    ObjectType root() {
        return root;
    }

    /** The type with which to read a key. The type of {@code provider-config} depends on the provider beside it. */
    ValueType<?> typeOf(Key<?> key, Values siblings) {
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

    /** Whether the key with this full name is a secret, so that no message may show its value. */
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
