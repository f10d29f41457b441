package io.scrimplb.app.core.config;

import io.scrimplb.app.model.schema.EffectiveValue;
import io.scrimplb.app.model.schema.Values;
import java.util.ArrayList;
import java.util.List;

/** The values that a load balancer uses, from its file and from the shared configuration. */
public final class EffectiveConfig {
    private EffectiveConfig() {}

    /** All values of a load balancer in the order of the schema, secrets masked. Those of single applications are not included. */
    public static List<EffectiveValue> of(LoadedConfig loaded, SharedConfig shared) {
        String section = ScrimpSchema.LOAD_BALANCER_CONFIG.name();
        List<String> keys = SettingsSchema.DEFAULTS.stream()
                .map(key -> Values.join(section, key.name()))
                .toList();
        List<EffectiveValue> values = new ArrayList<>();
        boolean replaced = false;
        for (EffectiveValue value : loaded.values()) {
            if (keys.stream().noneMatch(key -> isWithin(value.path(), key))) {
                values.add(value);
            } else if (!replaced) {
                replaced = true;
                loaded.config().loadBalancer().defaults().with(shared).commonValues().stream()
                        .map(common ->
                                new EffectiveValue(Values.join(section, common.path()), common.text(), common.origin()))
                        .forEach(values::add);
            }
        }
        return values;
    }

    static boolean isWithin(String path, String key) {
        return path.startsWith(key)
                && (path.length() == key.length()
                        || path.charAt(key.length()) == '.'
                        || path.charAt(key.length()) == '[');
    }
}
