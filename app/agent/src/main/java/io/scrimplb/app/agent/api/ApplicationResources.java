package io.scrimplb.app.agent.api;

import io.scrimplb.app.agent.announce.HostedApplications;
import io.scrimplb.app.core.admin.Resource;
import java.util.ArrayList;
import java.util.List;

/** The resources for the applications of this machine, the same in both roles. */
public final class ApplicationResources {
    private ApplicationResources() {}

    public static List<Resource> of(HostedApplications host) {
        List<Resource> resources = new ArrayList<>();
        resources.addAll(DrainResources.of(host::drains));
        resources.addAll(LocalApplicationResources.of(host.changes()));
        resources.addAll(DeployResources.of(host.deploys(), host.changes()));
        return resources;
    }
}
