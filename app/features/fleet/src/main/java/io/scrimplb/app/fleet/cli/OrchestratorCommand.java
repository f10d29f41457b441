package io.scrimplb.app.fleet.cli;

import io.scrimplb.app.fleet.config.OrchestratorConfig;
import io.scrimplb.app.fleet.config.ParentsConfig;
import io.scrimplb.app.platform.cli.CommandContext;
import io.scrimplb.app.platform.cli.CommandFailure;
import io.scrimplb.app.platform.cli.CommandSpecs;
import io.scrimplb.app.platform.cli.ConfigFlags;
import io.scrimplb.app.platform.cli.ExitCode;
import io.scrimplb.app.platform.config.load.LoadRequest;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.membership.Role;
import java.util.Optional;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Implements {@code scrimp orchestrator}, which runs a load balancer process for orchestration only. It opens no client
 * ports and never appears in DNS answers.
 */
public final class OrchestratorCommand {
    private OrchestratorCommand() {}

    public static CommandSpec spec(CommandContext context) {
        CommandSpec spec = CommandSpecs.create(
                "orchestrator",
                "Adds and removes machines, without serving clients itself.",
                "",
                "Example:  scrimp orchestrator -c orchestrator.json --join INVITATION");
        ConfigFlags flags = new ConfigFlags(spec)
                .withJoin("An invitation from 'scrimp invite --role lb', or the address of a load balancer"
                        + " in the cluster. Default port: 9999. Repeatable")
                .withAdminAddress();
        return CommandSpecs.setAction(spec, () -> {
            context.roles().prepare();
            LoadRequest asked = flags.request(Optional.of(Role.LOAD_BALANCER));
            LoadedConfig config = context.loader()
                    .load(new LoadRequest(
                            asked.file(), asked.role(), asked.overrides().forOrchestrator()));
            if (config.config().loadBalancer().section(OrchestratorConfig.class).isEmpty()) {
                throw new CommandFailure(
                        ExitCode.CONFIGURATION, "orchestrator is missing; specify the configuration file with -c");
            }
            if (config.config().loadBalancer().section(ParentsConfig.class).isPresent()) {
                throw new CommandFailure(
                        ExitCode.CONFIGURATION,
                        "parents: a standalone orchestrator does not serve requests, so it"
                                + " cannot have parents; remove the key, or run 'scrimp lb'");
            }
            context.logWarnings(config);
            return context.roles().runLoadBalancer(config, false);
        });
    }
}
