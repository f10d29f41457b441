package io.scrimplb.app.platform.cli;

import io.scrimplb.app.model.schema.ConfigException;
import io.scrimplb.app.platform.config.load.ConfigLoader;
import io.scrimplb.app.platform.config.load.LoadRequest;
import io.scrimplb.app.platform.config.load.LoadedConfig;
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
 * The environment in which CLI commands run.
 *
 * @param loaders supplies the configuration loader lazily, because building the schema loads over a hundred classes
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

    /**
     * The logger for configuration warnings, shown as "Main" in the log. The name must start with {@code io.scrimplb}
     * to inherit the configured log level.
     */
    private static final String LOGGER = "io.scrimplb.app.Main";

    /** Prints a hint to standard error if the output is a terminal. */
    public void printHint(String text) {
        if (interactive.getAsBoolean()) {
            err.println(text);
        }
    }

    /**
     * Says that a command has saved something that the user's files, and so their copy in git, do not have. This goes to
     * standard error even without a terminal, so that a script's log has it too.
     */
    public void noteSavedOutsideFiles() {
        err.println("note: this is saved outside your own files; to keep it in git, run 'scrimp config export'");
    }

    /** Asks the user a question. Returns true only if there is a terminal and the answer is "y" or "yes". */
    public boolean confirms(String question) throws IOException {
        if (!interactive.getAsBoolean()) {
            return false;
        }
        err.print(question + " [y/N] ");
        err.flush();
        String answer = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8)).readLine();
        return answer != null && answer.strip().matches("(?i)y(es)?");
    }

    /** Loads enough of the configuration to locate a running process. */
    public LoadedConfig locate(ConfigFlags flags) throws ConfigException {
        ConfigLoader loader = loader();
        LoadRequest request = flags.request(Optional.empty());
        try {
            return loader.load(request);
        } catch (ConfigException failure) {
            LoadedConfig located = loader.loadToLocate(request, failure);
            printHint("scrimp: note: " + failure.problems().get(0));
            return located;
        }
    }

    /** Finds the load balancer specified by the flags, or by default the local load balancer. */
    public ProcessApi loadBalancer(ConfigFlags flags) throws ConfigException {
        return ProcessApi.of(locate(flags), Role.LOAD_BALANCER);
    }

    /** Logs the warnings about the configuration. */
    public void logWarnings(LoadedConfig config) {
        config.skipped().forEach(problem -> LoggerFactory.getLogger(LOGGER).warn("{}", problem));
        config.warnings().forEach(note -> LoggerFactory.getLogger(LOGGER).warn(note));
    }
}
