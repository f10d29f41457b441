package io.scrimplb.app.main.cli;

import io.scrimplb.app.platform.cli.CommandContext;
import io.scrimplb.app.platform.cli.CommandSpecs;
import io.scrimplb.app.platform.cli.ConfigFlags;
import io.scrimplb.app.platform.config.TlsConfig;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.platform.process.jvm.MemoryPlan;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.transport.loop.MemoryBudget;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Model.CommandSpec;

/**
 * The long-running commands, such as {@code scrimp lb} and {@code scrimp backend}. Each runs until it is stopped by a
 * signal.
 */
final class RoleCommands {
    private final CommandContext context;

    RoleCommands(CommandContext context) {
        this.context = context;
    }

    CommandSpec lb() {
        CommandSpec spec = CommandSpecs.create(
                "lb",
                "Runs a load balancer. It needs no configuration file.",
                "",
                "Examples:  scrimp lb --app blog=3000,blog.example.com --acme",
                "           scrimp lb --docker --acme",
                "           scrimp lb --join INVITATION      (from 'scrimp invite --role lb')",
                "           scrimp lb --replace");
        ConfigFlags flags = new ConfigFlags(spec)
                .withJoin("An invitation, or the address of another load balancer. All load balancers in a"
                        + " cluster serve the same applications. Default port:"
                        + " 9999. Repeatable")
                .withApplications()
                .withDocker()
                .withNoDocker()
                .withAcme()
                .withAdminAddress();
        BooleanSupplier replace = CommandSpecs.flag(
                spec,
                "Replaces the load balancer that uses the same state-dir. No connections are lost. If the new process cannot start, the old one keeps running",
                "--replace");
        return CommandSpecs.setAction(spec, () -> {
            context.roles().prepare();
            LoadedConfig config = context.loader().load(flags.request(Optional.of(Role.LOAD_BALANCER)));
            context.logWarnings(config);
            if (flags.hasAcme()) {
                logTerms(config.config().loadBalancer().tls().ordering());
            }
            checkHeap(config.config().loadBalancer().limits().memory());
            return context.roles().runLoadBalancer(config, replace.getAsBoolean());
        });
    }

    CommandSpec backend() {
        CommandSpec spec = CommandSpecs.create(
                "backend",
                "Announces the applications of this machine to load balancers.",
                "",
                "Examples:  scrimp backend --join INVITATION --app blog=8081,blog.example.com",
                "           scrimp backend --docker",
                "           scrimp backend --app db=5432/tcp@8500",
                "",
                "To get an invitation, run 'scrimp invite' on a load balancer. Without --join,",
                "the backend rejoins the cluster that last invited it. If it was never invited,",
                "it joins the load balancer on this machine.");
        ConfigFlags flags = new ConfigFlags(spec)
                .withJoin("An invitation, or the address of a load balancer. Default port: 9999. Repeatable")
                .withApplications()
                .withDocker()
                .withNoDocker()
                .withTunnel()
                .withAdminAddress();
        return CommandSpecs.setAction(spec, () -> {
            context.roles().prepare();
            LoadedConfig config = context.loader().load(flags.request(Optional.of(Role.BACKEND)));
            context.logWarnings(config);
            return context.roles().runBackend(config);
        });
    }

    CommandSpec demo() {
        CommandSpec spec = CommandSpecs.create(
                "demo",
                "Runs a load balancer and two small backends on this machine.",
                "",
                "Example:  scrimp demo",
                "The demo prints a URL to try, explains how to simulate a crash, and sends a few requests."
                        + " It also balances random jobs across three simulated servers with the policy drf."
                        + " Press Ctrl-C to stop.");
        return CommandSpecs.setAction(spec, () -> context.roles().runDemo());
    }

    private static void logTerms(TlsConfig.Ordering ordering) {
        LoggerFactory.getLogger(RoleCommands.class)
                .info(
                        "by using --acme, you accept the terms of service of {}",
                        ordering.authorityHost()
                                .map(host -> "the CA at " + host)
                                .orElse("Let's Encrypt: https://letsencrypt.org/repository/"));
    }

    /** Logs a message if the JVM's maximum heap does not correspond to the configured memory limit. */
    private static void checkHeap(OptionalLong limit) {
        if (limit.isEmpty()) {
            return;
        }
        long configuredHeap = MemoryPlan.of(Role.LOAD_BALANCER, limit, 0).heapBytes();
        boolean sizedForContainer = System.getProperty(MemoryBudget.SOCKET_BYTES_PROPERTY) != null;
        if (Runtime.getRuntime().maxMemory() > configuredHeap) {
            LoggerFactory.getLogger(RoleCommands.class)
                    .warn("this JVM is not restricted to limits.memory: start it with the options that"
                            + " 'scrimp jvm-options lb' prints");
        } else if (sizedForContainer
                && MemoryPlan.ofThisMachine(Role.LOAD_BALANCER, limit).heapBytes() < configuredHeap) {
            LoggerFactory.getLogger(RoleCommands.class)
                    .info("using less memory than limits.memory allows, because a quarter of the memory limit of this"
                            + " container or service is kept for sockets; raise that limit to use more");
        }
    }
}
