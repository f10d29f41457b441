package io.scrimplb.app.core.config;

import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.ValueType;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.model.schema.Values;
import java.util.ArrayList;
import java.util.List;

/** All keys of the configuration file: the common ones, and the sections of the feature modules. Immutable. */
public final class ConfigSchema {
    private final List<ConfigSection> sections;
    private final ObjectType loadBalancer;
    private final ObjectType root;

    /** @param sections in the order in which {@code config show} and the reference page list them */
    public ConfigSchema(List<ConfigSection> sections) {
        this.sections = List.copyOf(sections);
        this.loadBalancer = LoadBalancerSchema.with(sections);
        Key<Values> common = ScrimpSchema.LOAD_BALANCER_CONFIG;
        List<Key<?>> keys = new ArrayList<>(ScrimpSchema.ROOT.keys());
        keys.set(keys.indexOf(common), Key.of(common.name(), loadBalancer, common.doc()));
        this.root = new ObjectType(true, keys);
    }

    List<ConfigSection> sections() {
        return sections;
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
