package io.scrimplb.app.access;

import io.scrimplb.app.access.abuse.Bans;
import io.scrimplb.app.access.abuse.ExportedBans;
import io.scrimplb.app.access.abuse.SharedRateLimits;
import io.scrimplb.app.access.api.BanResources;
import io.scrimplb.app.access.auth.AuthContext;
import io.scrimplb.app.access.auth.oidc.Logouts;
import io.scrimplb.app.access.auth.oidc.RemovedUsers;
import io.scrimplb.app.access.catalogue.AccessProblem;
import io.scrimplb.app.access.cli.BanCommand;
import io.scrimplb.app.access.cli.ConsoleCommand;
import io.scrimplb.app.access.cli.HashPasswordCommand;
import io.scrimplb.app.access.config.AutoBanSchema;
import io.scrimplb.app.access.config.ConsoleSchema;
import io.scrimplb.app.access.config.LoginSchema;
import io.scrimplb.app.model.problem.ProblemCode;
import io.scrimplb.app.platform.cli.CommandContext;
import io.scrimplb.app.platform.cluster.ClusterIdentity;
import io.scrimplb.app.platform.config.ConfigSection;
import io.scrimplb.app.platform.config.LoadBalancerConfig;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureGroup;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.Restoration.MergedFiles;
import io.scrimplb.app.roles.balancer.BalancerCore;
import io.scrimplb.app.roles.balancer.BalancerExtension;
import io.scrimplb.app.roles.balancer.ExportedTable;
import io.scrimplb.app.roles.balancer.FeatureModule;
import io.scrimplb.io.Json;
import io.scrimplb.proxy.ProxyEngine;
import io.scrimplb.proxy.spec.ProxySpec;
import java.util.List;
import java.util.function.Supplier;
import picocli.CommandLine.Model.CommandSpec;

/** Provides password authentication, forward auth, OpenID Connect, console login, address lists, bans and cluster-wide rate limits. */
public final class AccessModule implements FeatureModule {
    @Override
    public List<ConfigSection> sections() {
        return List.of(new LoginSchema(), new ConsoleSchema(), new AutoBanSchema());
    }

    @Override
    public List<String> commandNames() {
        return List.of("hash-password", "console", "ban");
    }

    @Override
    public CommandSpec command(String name, CommandContext context) {
        return switch (name) {
            case "hash-password" -> new HashPasswordCommand(context).spec();
            case "console" -> new ConsoleCommand(context).spec();
            case "ban" -> new BanCommand(context).spec();
            default -> FeatureModule.super.command(name, context);
        };
    }

    @Override
    public List<MergedFiles> mergedOnRestore() {
        return List.of(
                MergedFiles.ofTable(Logouts.FILE, Json::parse), MergedFiles.ofTable(RemovedUsers.FILE, Json::parse));
    }

    @Override
    public void addTo(BalancerCore balancer) {
        ProxyEngine proxy = balancer.proxy();
        ClusterIdentity identity = balancer.identity();
        Supplier<LoadBalancerConfig> settings = balancer::settings;
        Runnable applyAgain = balancer.control()::applyAgain;
        var bans = new Bans(
                proxy::ban, settings, balancer.peers(), balancer.roster(), balancer.files(), Worker.named("bans"));
        var rates = new SharedRateLimits(
                proxy.rates(),
                identity.original().secret(),
                balancer.peers(),
                Worker.named("rate-limits"),
                System::nanoTime);
        var removedUsers =
                new RemovedUsers(balancer.peers(), balancer.roster(), balancer.files(), Worker.named("removed-users"));
        var auth = new AuthFeature(() -> new AuthContext(
                Worker::named,
                identity::accepted,
                () -> Logouts.open(balancer.peers(), balancer.roster(), balancer.files(), Worker.named("logouts"))
                        .including(removedUsers),
                balancer.metrics(),
                bans::countFailedLogin,
                applyAgain,
                proxy::reviewAccess,
                AuthContext.SERVICE_TIMEOUT));
        var console = new ConsoleFeature(
                settings, balancer.access(), auth, removedUsers, balancer.admin(), balancer::adminSources, applyAgain);
        balancer.add(
                bans,
                rates,
                removedUsers,
                Feature.onOpen(to -> to.addResources(to.afterCatchUp(new BanResources(bans).resources()))));
        balancer.add(FeatureGroup.LOGINS, auth);
        balancer.add(FeatureGroup.CONSOLE, console);
        balancer.extend(new BalancerExtension() {
            @Override
            public ProxySpec bind(ProxySpec spec) {
                // Call console.bind() first. It may add a login rule to the spec, and auth.bind() must see that rule to
                // create a filter for it.
                return auth.bind(console.bind(spec));
            }

            @Override
            public List<ExportedTable> exportedTables() {
                return List.of(new ExportedBans(bans));
            }
        });
        var lists = new ListFeature(balancer);
        balancer.add(lists);
        balancer.extend(lists);
    }

    @Override
    public List<ProblemCode> problemCodes() {
        return List.of(AccessProblem.values());
    }
}
