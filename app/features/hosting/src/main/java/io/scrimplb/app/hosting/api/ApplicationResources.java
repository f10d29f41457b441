package io.scrimplb.app.hosting.api;

import io.scrimplb.app.hosting.announce.HostedApplications;
import io.scrimplb.app.hosting.edit.Editing;
import io.scrimplb.app.platform.admin.Resource;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * The admin API resources for the applications on this machine. Load balancers and backends provide the same resources.
 */
public final class ApplicationResources {
    private ApplicationResources() {}

    /** @param defaults the current settings for all applications, as far as this process knows them */
    public static List<Resource> of(HostedApplications host, Editing editing, Supplier<ApplicationDefaults> defaults) {
        List<Resource> resources = new ArrayList<>();
        resources.addAll(new DrainResources(host::drains).resources());
        var edits = new EditResources(editing);
        resources.addAll(edits.resources());
        resources.addAll(new LocalApplicationResources(editing, edits).resources());
        resources.add(new UserResource(editing).resource());
        resources.add(new ReopenResource(editing.inquiries()).resource());
        resources.addAll(new DeployResources(host.deploys(), editing.files()).resources());
        resources.addAll(new ConfirmationResources(host.containers(), editing.inquiries(), defaults).resources());
        resources.add(new ContainerResource(host.containers(), editing.drafts()).resource());
        return resources;
    }
}
