package io.scrimplb.app.model.schema;

import java.util.Locale;

/** The names of enum constants in a configuration: lower case, with dashes. */
public final class ConfigNames {
    private ConfigNames() {}

    /** For example, {@code round-robin} for {@code ROUND_ROBIN}. */
    public static String of(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
