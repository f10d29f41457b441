package io.scrimplb.seed;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Provides access to environment variables, so that tests can substitute their own values. */
@FunctionalInterface
public interface Environment {
    /** Returns the value of the variable, or null if it is not set. */
    @Nullable
    String variable(String name);

    /** Returns the trimmed value of the variable, or empty if it is unset or blank. */
    default Optional<String> get(String name) {
        String value = variable(name);
        return value == null || value.isBlank() ? Optional.empty() : Optional.of(value.strip());
    }

    /** Returns the environment of this process. */
    static Environment system() {
        return System::getenv;
    }
}
