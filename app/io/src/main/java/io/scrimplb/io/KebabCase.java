package io.scrimplb.io;

import java.util.Locale;

/** Converts Java names to the spelling of the configuration and the API, which is lower case with dashes. */
public final class KebabCase {
    private KebabCase() {}

    /** Converts an enum constant such as {@code ROUND_ROBIN} to {@code round-robin}. */
    public static String of(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** Converts a name such as {@code coolDown} or {@code CoolDown} to {@code cool-down}. */
    public static String of(String camelCase) {
        StringBuilder name = new StringBuilder();
        for (char letter : camelCase.toCharArray()) {
            if (Character.isUpperCase(letter) && !name.isEmpty()) {
                name.append('-');
            }
            name.append(Character.toLowerCase(letter));
        }
        return name.toString();
    }
}
