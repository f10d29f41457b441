package io.scrimplb.app.roles.balancer;

import io.scrimplb.app.model.problem.ProblemCode;
import io.scrimplb.app.platform.cli.CommandContext;
import io.scrimplb.app.platform.config.ConfigSection;
import io.scrimplb.app.platform.process.state.Restoration.MergedFiles;
import io.scrimplb.app.roles.backend.BackendCore;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;

/**
 * A part of the program that contributes configuration sections and commands, and adds run-time components ("features")
 * to load balancers and backends. {@code ScrimpModules} lists all modules.
 *
 * <p>Modules are stateless. Every process instantiates all of them, including those it never uses. To keep startup
 * fast, instantiating a module must not load the classes that implement its features.
 */
public interface FeatureModule extends ProblemCode.Catalogue {
    /** Returns the module's sections of the configuration file. */
    default List<ConfigSection> sections() {
        return List.of();
    }

    /** Returns the names of the module's commands. A name such as {@code certs ca} adds a subcommand. */
    default List<String> commandNames() {
        return List.of();
    }

    /** Describes a command to the parser. {@code name} is one of {@link #commandNames}. */
    default CommandSpec command(String name, CommandContext context) {
        throw new IllegalArgumentException("unknown command " + name);
    }

    /** Returns the module's files whose revocations a restore must keep. */
    default List<MergedFiles> mergedOnRestore() {
        return List.of();
    }

    /** Adds the module's features to a load balancer before startup. Must not start anything. */
    default void addTo(BalancerCore balancer) {}

    /** Adds the module's features to a backend before startup. Must not start anything. */
    default void addTo(BackendCore backend) {}
}
