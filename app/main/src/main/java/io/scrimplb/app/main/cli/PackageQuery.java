package io.scrimplb.app.main.cli;

import io.scrimplb.app.core.cli.CommandFailure;
import io.scrimplb.app.core.cli.ExitCode;
import io.scrimplb.app.core.config.load.LoadedConfig;
import io.scrimplb.app.model.schema.EffectiveValue;
import io.scrimplb.membership.Role;
import java.util.Optional;

/**
 * Answers {@code scrimp config show --query NAME} for the scripts in {@code app/dist/systemd}. Each answer is a single
 * value, so the scripts do not have to parse human-readable output.
 */
record PackageQuery(LoadedConfig config) {
    /** Returns the role whose configuration a query is about. */
    static Role roleOf(String name) {
        return switch (name) {
            case "lb-engine" -> Role.LOAD_BALANCER;
            case "backend-engine" -> Role.BACKEND;
            default -> throw new CommandFailure(ExitCode.USAGE, "unknown query: " + name);
        };
    }

    /**
     * Returns the configured Docker socket, or {@code default} if none is configured. Returns
     * {@code off} if container discovery is disabled.
     */
    String engine() {
        return configured("docker.enabled").filter(Boolean::parseBoolean).isPresent()
                ? configured("docker.socket").orElse("default")
                : "off";
    }

    private Optional<String> configured(String path) {
        return config.values().stream()
                .filter(value -> value.path().equals(path))
                .map(EffectiveValue::text)
                .filter(text -> !text.equals(EffectiveValue.NOT_SET))
                .findFirst();
    }
}
