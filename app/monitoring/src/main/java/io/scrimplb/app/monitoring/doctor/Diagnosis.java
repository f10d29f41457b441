package io.scrimplb.app.monitoring.doctor;

import java.util.Arrays;
import java.util.Locale;

/**
 * The result of a check.
 *
 * @param check what was checked, such as {@code ports}; lower case
 * @param message one line: what was found. For a fault also what follows from it, and what to do
 */
public record Diagnosis(String check, Level level, String message) {
    /** How good or bad a finding is; worse ones come later. */
    public enum Level {
        OK,
        /** It could not be checked. */
        UNKNOWN,
        /** It works, but not for long or not for everybody. */
        WARNING,
        /** Something does not work. */
        FAULT;

        /** The name in JSON. */
        public String label() {
            return name().toLowerCase(Locale.ROOT);
        }

        /** The level with this label; {@link #UNKNOWN} if there is none, as from a later version. */
        public static Level of(String label) {
            return Arrays.stream(values())
                    .filter(level -> level.label().equals(label))
                    .findFirst()
                    .orElse(UNKNOWN);
        }
    }

    static Diagnosis ok(String check, String message) {
        return new Diagnosis(check, Level.OK, message);
    }

    static Diagnosis unknown(String check, String message) {
        return new Diagnosis(check, Level.UNKNOWN, message);
    }

    static Diagnosis warning(String check, String message) {
        return new Diagnosis(check, Level.WARNING, message);
    }

    static Diagnosis fault(String check, String message) {
        return new Diagnosis(check, Level.FAULT, message);
    }
}
