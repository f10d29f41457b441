package io.scrimplb.app.model.schema;

import io.scrimplb.io.KebabCase;
import java.lang.reflect.RecordComponent;

/**
 * Converts the names of enum constants and record components to the form used in the configuration, which is lower case
 * with dashes.
 */
public final class ConfigNames {
    private ConfigNames() {}

    /** Returns the configuration name of a constant, such as {@code round-robin} for {@code ROUND_ROBIN}. */
    public static String of(Enum<?> constant) {
        return KebabCase.of(constant);
    }

    /** Returns the configuration name of a component, such as {@code cool-down} for {@code coolDown}. */
    public static String of(RecordComponent component) {
        return KebabCase.of(component.getName());
    }
}
