package io.scrimplb.app.routing.balancer;

import io.scrimplb.app.core.cli.CommandContext;
import io.scrimplb.app.core.config.ConfigSection;
import io.scrimplb.app.core.process.ProblemCode;
import io.scrimplb.app.routing.backend.BackendCore;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;

/**
 * What a feature module adds to the program: sections of the configuration, commands, and features of both roles. The features
 * register their API resources, metrics and problems when they open. {@code ScrimpModules} lists all modules.
 *
 * <p>A module has no state. Every process creates all modules, so a module must load no further class before it is needed.
 */
public interface FeatureModule extends ProblemCode.Catalogue {
    /** Its sections of the configuration file. */
    default List<ConfigSection> sections() {
        return List.of();
    }

    /** The names of its commands. */
    default List<String> commandNames() {
        return List.of();
    }

    /** Describes a command to the parser. {@code name} is one of {@link #commandNames}. */
    default CommandSpec command(String name, CommandContext context) {
        throw new IllegalArgumentException("unknown command " + name);
    }

    /** Adds its features to a load balancer that has not started yet. Must start nothing. */
    default void addTo(BalancerCore balancer) {}

    /** Adds its features to a backend that has not started yet. Must start nothing. */
    default void addTo(BackendCore backend) {}
}
