package io.scrimplb.app.hosting.deploy;

import io.scrimplb.app.hosting.containers.ContainerName;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.platform.config.settings.ApplicationSettings;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Decides which containers of one application are announced, from their {@linkplain ContainerName names}. */
final class ContainerRoles {
    private ContainerRoles() {}

    /** Returns the endpoints to announce. Canaries get their share and a version of their own. */
    static List<Application> announced(List<Application> endpoints) {
        List<Application> all = ContainerName.preferred(endpoints, Application::endpointName);
        List<Application> canaries = canaries(all);
        if (canaries.isEmpty() || canaries.size() == all.size()) {
            return all;
        }
        String version = canaryVersion(all);
        return all.stream()
                .map(endpoint -> canaries.contains(endpoint)
                        ? ApplicationSettings.asCanary(
                                endpoint.withVersion(version),
                                ContainerName.of(endpoint.endpointName()).percent())
                        : endpoint)
                .toList();
    }

    static List<Application> canaries(List<Application> endpoints) {
        return endpoints.stream()
                .filter(endpoint -> endpoint.isContainer()
                        && ContainerName.of(endpoint.endpointName()).role() == ContainerName.Role.CANARY)
                .toList();
    }

    /** Returns whether some endpoints are canaries, and others are not. */
    static boolean hasCanary(List<Application> endpoints) {
        return !canaries(endpoints).isEmpty() && !current(endpoints).isEmpty();
    }

    /** Returns whether a container that was set aside runs beside one that serves. */
    static boolean hasRevived(List<Application> endpoints) {
        return endpoints.get(0).isContainer()
                && ContainerName.preferred(endpoints, Application::endpointName).size() < endpoints.size();
    }

    static String currentVersion(List<Application> endpoints) {
        return Release.of(current(endpoints)).version();
    }

    /**
     * Returns the version in a canary's labels, unless the current containers have it too. A made-up name contains the
     * time of the canary's creation, because the load balancers remember the names that were rolled back.
     */
    static String canaryVersion(List<Application> endpoints) {
        List<Application> canaries = canaries(endpoints);
        String labelled = Release.of(canaries).version();
        return labelled.isEmpty() || labelled.equals(currentVersion(endpoints))
                ? VersionChoice.numbered(
                        currentVersion(endpoints),
                        TimeUnit.MILLISECONDS.toSeconds(Gate.keyOf(canaries.get(canaries.size() - 1))))
                : labelled;
    }

    private static List<Application> current(List<Application> endpoints) {
        return endpoints.stream()
                .filter(endpoint -> ContainerName.of(endpoint.endpointName()).role() == ContainerName.Role.CURRENT)
                .toList();
    }
}
