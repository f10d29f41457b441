package io.scrimplb.app.hosting.api;

import io.scrimplb.app.hosting.containers.ContainerWatcher;
import io.scrimplb.app.hosting.containers.engine.Container;
import io.scrimplb.app.hosting.edit.FileDrafts;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.platform.admin.AdminRequest;
import io.scrimplb.app.platform.admin.Reply;
import io.scrimplb.app.platform.admin.Resource;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Lists the running containers of this machine, so that the console can offer them for publishing. Thread-safe. */
final class ContainerResource {
    /** @param ports the TCP ports that the container exposes
     * @param applications the applications that already lead to it */
    record Running(String name, List<Integer> ports, List<String> applications, boolean reachable) {}

    /**
     * @param watched whether Docker support is on
     * @param network see {@link ContainerWatcher#applicationNetwork}
     */
    record Listing(boolean watched, List<Running> containers, Optional<String> network) {}

    private final Optional<ContainerWatcher> watcher;
    private final FileDrafts drafts;

    ContainerResource(Optional<ContainerWatcher> watcher, FileDrafts drafts) {
        this.watcher = watcher;
        this.drafts = drafts;
    }

    Resource resource() {
        return EditResources.ofOwner("GET", "/api/v1/containers", this::answer);
    }

    private Reply answer(AdminRequest request) {
        Map<String, List<String>> applications = drafts.defined().values().stream()
                .flatMap(defined -> defined.endpoints().stream())
                .filter(Application::hasContainerAddress)
                .collect(Collectors.groupingBy(
                        Application::endpointName, Collectors.mapping(Application::name, Collectors.toList())));
        Set<String> unreachable =
                watcher.map(ContainerWatcher::unreachableContainers).orElse(Set.of());
        List<Running> running = watcher.map(ContainerWatcher::otherContainers).orElse(List.of()).stream()
                .filter(container -> container.state().runs())
                .sorted(Comparator.comparing(Container::name))
                .map(container -> new Running(
                        container.name(),
                        List.copyOf(container.exposed()),
                        applications.getOrDefault(container.name(), List.of()),
                        !unreachable.contains(container.name())))
                .toList();
        return Reply.jsonLine(
                200, new Listing(watcher.isPresent(), running, watcher.flatMap(ContainerWatcher::applicationNetwork)));
    }
}
