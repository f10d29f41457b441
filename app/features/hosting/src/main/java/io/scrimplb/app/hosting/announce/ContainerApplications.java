package io.scrimplb.app.hosting.announce;

import io.scrimplb.app.hosting.config.DockerConfig;
import io.scrimplb.app.hosting.containers.ContainerWatcher;
import io.scrimplb.app.hosting.containers.LabelledContainers;
import io.scrimplb.app.hosting.deploy.Service;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.ValueOrigin;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Provides the applications that run in Docker or Podman containers. Thread-safe. */
final class ContainerApplications implements ApplicationSource {
    private static final Logger log = LoggerFactory.getLogger(ContainerApplications.class);

    private final ContainerWatcher watcher;
    private final Optional<Path> configurationFile;
    private volatile List<Application> current = List.of();

    ContainerApplications(ContainerWatcher watcher, Optional<Path> configurationFile) {
        this.configurationFile = configurationFile;
        this.watcher = watcher;
    }

    @Override
    public String name() {
        return DockerConfig.NAME;
    }

    @Override
    public void start(Consumer<Contents> consumer) {
        log.info("watching containers; note that access to the Docker or Podman socket is equivalent to root on"
                + " this machine");
        watcher.start((applications, problems) -> {
            current = applications;
            consumer.accept(new Contents(
                    applications, problems.stream().map(this::withFile).toList()));
        });
    }

    /** Makes a hint name the configuration file that is in use, because a second file would be ignored. */
    private Problem withFile(Problem problem) {
        return configurationFile
                .map(file -> problem.withArgument("file", file.toAbsolutePath().toString()))
                .orElse(problem);
    }

    @Override
    public Optional<ValueOrigin> origin(String application) {
        return current.stream()
                .filter(endpoint -> endpoint.name().equals(application) && !endpoint.isClosed())
                .findFirst()
                .map(endpoint -> new ValueOrigin.Container(endpoint.endpointName()));
    }

    @Override
    public Optional<Service> containers(String application) {
        return Optional.of(ContainerService.labelled(watcher, application));
    }

    @Override
    public Optional<LabelledContainers> labelled(String application) {
        return Optional.of(new LabelledContainers(watcher, application));
    }

    @Override
    public boolean hasEngineOutage() {
        return watcher.hasEngineOutage();
    }

    @Override
    public void close() {
        watcher.close();
    }
}
