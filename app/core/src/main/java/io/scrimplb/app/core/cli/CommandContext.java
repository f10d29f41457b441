package io.scrimplb.app.core.cli;

import io.scrimplb.app.core.config.ConfigException;
import io.scrimplb.app.core.config.ConfigLoader;
import io.scrimplb.app.core.config.LoadRequest;
import io.scrimplb.app.core.config.LoadedConfig;
import io.scrimplb.membership.Role;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.LoggerFactory;

/**
 * What commands need from the process.
 *
 * @param loaders not asked before a command needs the configuration, because describing its keys loads over a hundred classes
 * @param interactive whether the output goes to a terminal
 */
public record CommandContext(
        RoleRunner roles,
        Supplier<ConfigLoader> loaders,
        PrintWriter out,
        PrintWriter err,
        BooleanSupplier interactive) {
    public ConfigLoader loader() {
        return loaders.get();
    }

    /** The log shows only the last part of this name. The prefix makes the log level of {@code io.scrimplb} apply. */
    private static final String LOGGER = "io.scrimplb.app.Main";

    /** Prints a hint on standard error if a person reads the output. */
    public void hint(String text) {
        if (interactive.getAsBoolean()) {
            err.println(text);
        }
    }

    /** Asks the person at the terminal. Only y and yes agree. */
    public boolean confirms(String question) throws IOException {
        err.print(question + " [y/N] ");
        err.flush();
        String answer = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8)).readLine();
        return answer != null && answer.strip().matches("(?i)y(es)?");
    }

    /** The configuration, as far as a command needs it to find a running process. */
    public LoadedConfig locate(ConfigFlags flags) throws ConfigException {
        ConfigLoader loader = loader();
        LoadRequest request = flags.request(Optional.empty());
        try {
            return loader.load(request);
        } catch (ConfigException failure) {
            LoadedConfig located = loader.loadToLocate(request, failure);
            hint("scrimp: note: " + failure.problems().get(0));
            return located;
        }
    }

    /** Finds the load balancer that the flags name, or the one on this machine. */
    public ProcessApi loadBalancer(ConfigFlags flags) throws ConfigException {
        return ProcessApi.of(locate(flags), Role.LOAD_BALANCER);
    }

    /** Logs the warnings about the configuration. */
    public void logWarnings(LoadedConfig config) {
        config.skipped().forEach(problem -> LoggerFactory.getLogger(LOGGER).warn("{}", problem));
        config.warnings().forEach(note -> LoggerFactory.getLogger(LOGGER).warn(note));
    }
}
