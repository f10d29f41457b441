package io.scrimplb.app.hosting.api;

import io.scrimplb.app.hosting.announce.HostedApplications;
import io.scrimplb.app.hosting.announce.LastChanges;
import io.scrimplb.app.hosting.announce.UserRemoval;
import io.scrimplb.app.platform.admin.Resource;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The admin API resources for the applications on this machine. Load balancers and backends provide the same resources.
 */
public final class ApplicationResources {
    private ApplicationResources() {}

    /** @param defaults the current settings for all applications, as far as this process knows them */
    public static List<Resource> of(
            HostedApplications host,
            Optional<UserRemoval.Cluster> cluster,
            Optional<LastChanges> history,
            Supplier<ApplicationDefaults> defaults) {
        List<Resource> resources = new ArrayList<>();
        resources.addAll(new DrainResources(host::drains).resources());
        resources.addAll(
                LocalApplicationResources.of(host.changes(), cluster.map(UserRemoval.Cluster::documents), history));
        resources.add(new UserResource(host.changes(), cluster).resource());
        resources.add(new ReopenResource(host.changes()).resource());
        resources.addAll(new DeployResources(host.deploys(), host.changes()).resources());
        resources.addAll(new ConfirmationResources(host.containers(), host.changes(), defaults).resources());
        resources.add(new ContainerResource(host.containers(), host.changes()).resource());
        return resources;
    }
}
