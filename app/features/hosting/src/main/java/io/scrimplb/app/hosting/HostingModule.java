package io.scrimplb.app.hosting;

import io.scrimplb.app.hosting.announce.HostedApplications;
import io.scrimplb.app.hosting.catalogue.HostingProblem;
import io.scrimplb.app.hosting.cli.ApplicationCommands;
import io.scrimplb.app.hosting.cli.ConfirmCommand;
import io.scrimplb.app.hosting.cli.DefinitionCommands;
import io.scrimplb.app.hosting.cli.DeployCommand;
import io.scrimplb.app.hosting.cli.DrainCommand;
import io.scrimplb.app.hosting.cli.ExportCommands;
import io.scrimplb.app.hosting.cli.MaintenanceCommand;
import io.scrimplb.app.hosting.cli.RemoveUserCommand;
import io.scrimplb.app.hosting.cli.ReopenCommand;
import io.scrimplb.app.hosting.config.DockerSchema;
import io.scrimplb.app.model.problem.ProblemCode;
import io.scrimplb.app.platform.cli.CommandContext;
import io.scrimplb.app.platform.config.ConfigSection;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureGroup;
import io.scrimplb.app.roles.backend.BackendCore;
import io.scrimplb.app.roles.balancer.BalancerCore;
import io.scrimplb.app.roles.balancer.FeatureModule;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;

/** Manages the applications on this machine: application files, containers, deploys, sleep and announcements. */
public final class HostingModule implements FeatureModule {
    @Override
    public List<ConfigSection> sections() {
        return List.of(new DockerSchema());
    }

    @Override
    public List<String> commandNames() {
        return List.of(
                "add",
                "edit",
                "show",
                "maintenance",
                "remove",
                "remove-user",
                "reopen",
                "confirm",
                "reload",
                "deploy",
                "drain",
                "config export",
                "config apply");
    }

    @Override
    public CommandSpec command(String name, CommandContext context) {
        return switch (name) {
            case "add" -> new ApplicationCommands(context).add();
            case "edit" -> new ApplicationCommands(context).edit();

            case "show" -> new DefinitionCommands(context).show();
            case "maintenance" -> new MaintenanceCommand(context).spec();
            case "remove" -> new ApplicationCommands(context).remove();
            case "remove-user" -> new RemoveUserCommand(context).spec();
            case "reopen" -> new ReopenCommand(context).spec();
            case "confirm" -> new ConfirmCommand(context).spec();
            case "reload" -> new ApplicationCommands(context).reload();
            case "deploy" -> new DeployCommand(context).spec();
            case "drain" -> new DrainCommand(context).spec();
            case "config export" -> new ExportCommands(context).export();
            case "config apply" -> new ExportCommands(context).apply();

            default -> FeatureModule.super.command(name, context);
        };
    }

    @Override
    public void addTo(BackendCore backend) {
        BackendApplications.addTo(backend);
    }

    @Override
    public void addTo(BalancerCore balancer) {
        var own = new OwnApplications(balancer);
        HostedApplications hosted = own.hosted();
        balancer.extend(own);
        hosted.features().forEach(feature -> balancer.add(FeatureGroup.OWN_APPLICATIONS, feature));
        balancer.add(FeatureGroup.OWN_APPLICATIONS, own);
        balancer.add(new BalancerEditing(balancer, own));
        balancer.add(FeatureGroup.GOODBYE, Feature.onLeave(hosted.announcer()::announceDeparture));
        balancer.add(FeatureGroup.OWN_ENDPOINTS, hosted.local());
    }

    @Override
    public List<ProblemCode> problemCodes() {
        return List.of(HostingProblem.values());
    }
}
