package io.scrimplb.app.cli;

import io.scrimplb.app.config.LoadedConfig;
import io.scrimplb.membership.Role;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Model.CommandSpec;

/** {@code scrimp backend}. */
final class BackendCommand implements Callable<Integer> {
    private final CommandContext context;
    private final CommandSpec spec;
    private final ConfigFlags flags;

    BackendCommand(CommandContext context) {
        this.context = context;
        this.spec = CommandSpecs.create(
                "backend",
                "Announces the applications of this machine to the load balancers. Run it beside your"
                        + " applications.",
                this,
                "",
                "Examples:  scrimp backend --join 10.0.0.1 --app blog=8081,blog.example.com",
                "           scrimp backend --join 10.0.0.1 --app db=5432/tcp@8500");
        this.flags = new ConfigFlags(spec)
                .withJoin("Load balancer to join. Default port: 9999. Repeatable")
                .withApplications()
                .withTunnel()
                .withAdminAddress();
    }

    CommandSpec spec() {
        return spec;
    }

    @Override
    public Integer call() throws Exception {
        context.roles().prepare();
        LoadedConfig config = context.loader().load(flags.request(Optional.of(Role.BACKEND)));
        context.logWarnings(config);
        return context.roles().runBackend(config);
    }
}
