package io.scrimplb.app.model.schema;

import io.scrimplb.seed.io.JsonBinding;
import java.lang.reflect.RecordComponent;

/** The names of enum constants and record components in a configuration: lower case, with dashes. */
public final class ConfigNames {
    private ConfigNames() {}

    /** For example, {@code round-robin} for {@code ROUND_ROBIN}. */
    public static String of(Enum<?> constant) {
        return JsonBinding.label(constant);
    }

    /** For example, {@code cool-down} for {@code coolDown}. */
    public static String of(RecordComponent component) {
        return JsonBinding.kebabCase(component.getName());
    }
}
