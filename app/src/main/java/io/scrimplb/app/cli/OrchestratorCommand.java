package io.scrimplb.app.cli;

import io.scrimplb.app.config.LoadRequest;
import io.scrimplb.app.config.LoadedConfig;
import io.scrimplb.membership.Role;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Model.CommandSpec;

/** {@code scrimp orchestrator}: a load balancer that orchestrates, opens no port for clients, and that DNS never hands out. */
final class OrchestratorCommand implements Callable<Integer> {
    private final CommandContext context;
    private final CommandSpec spec;
    private final ConfigFlags flags;

    OrchestratorCommand(CommandContext context) {
        this.context = context;
        this.spec = CommandSpecs.create(
                "orchestrator",
                "Adds and removes machines, and gets no clients itself.",
                this,
                "",
                "Example:  scrimp orchestrator -c orchestrator.json --join 10.0.0.1");
        this.flags = new ConfigFlags(spec)
                .withJoin("A load balancer of the cluster. Default port: 9999. Repeatable")
                .withAdminAddress();
    }

    CommandSpec spec() {
        return spec;
    }

    @Override
    public Integer call() throws Exception {
        context.roles().prepare();
        LoadRequest asked = flags.request(Optional.of(Role.LOAD_BALANCER));
        LoadedConfig config = context.loader()
                .load(new LoadRequest(
                        asked.file(), asked.role(), asked.overrides().forOrchestrator()));
        if (config.config().loadBalancer().orchestrator().isEmpty()) {
            throw new CommandFailure(
                    ExitCode.CONFIGURATION, "load-balancer-config.orchestrator is missing; name its file with -c");
        }
        if (config.config().loadBalancer().parents().isPresent()) {
            throw new CommandFailure(
                    ExitCode.CONFIGURATION,
                    "load-balancer-config.parents: an orchestrator on its own takes no requests; remove the key, or run 'scrimp lb'");
        }
        context.logWarnings(config);
        return context.roles().runLoadBalancer(config, false);
    }
}
