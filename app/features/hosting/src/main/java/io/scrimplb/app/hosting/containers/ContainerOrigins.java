package io.scrimplb.app.hosting.containers;

import io.scrimplb.app.hosting.config.DockerConfig;
import io.scrimplb.app.hosting.containers.engine.Container;
import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.model.application.Origin.OuterSetting;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.io.IoErrorText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.slf4j.LoggerFactory;

/**
 * Tells the load balancers where a container's definition comes from, and which of this machine's settings protect it.
 * They can then tell a lost setting from a removed label.
 */
public final class ContainerOrigins {
    private static final String LABEL_FILE = "constraint-label.txt";

    private ContainerOrigins() {}

    /**
     * Saves the label of the constraint, or reads the saved label if there is no constraint any more. A container with
     * that label is still meant to be public. Blocks.
     */
    public static DockerConfig rememberPublicLabel(DockerConfig config, Path directory) {
        // No lock is taken, because a process that is being replaced still holds it.
        var state = new StateDirectory(directory);
        try {
            Optional<String> saved = Files.isDirectory(directory) ? state.read(LABEL_FILE) : Optional.empty();
            if (config.constraint().isEmpty()) {
                return saved.map(config::withFormerPublicLabel).orElse(config);
            }
            if (!saved.equals(publicLabel(config))) {
                state.write(LABEL_FILE, publicLabel(config).orElseThrow());
            }
        } catch (IOException e) {
            LoggerFactory.getLogger(ContainerOrigins.class)
                    .warn("{} cannot be used: {}", directory.resolve(LABEL_FILE), IoErrorText.text(e));
        }
        return config;
    }

    static Origin of(Container container, ContainerLabels labels, DockerConfig config) {
        var origin = new Origin(
                Origin.Kind.CONTAINER, labels.service(), container.created().toEpochMilli());
        boolean isPublic =
                publicLabel(config).filter(label -> hasLabel(container, label)).isPresent();
        if (isPublic || config.constraint().isPresent()) {
            origin = origin.withConsulted(OuterSetting.DOCKER_CONSTRAINT, !isPublic);
        }
        if (!config.entrypoints().isEmpty()) {
            origin = origin.withConsulted(
                    OuterSetting.DOCKER_ENTRYPOINTS,
                    labels.routers().stream()
                            .anyMatch(router -> router.middlewares().hasPrivateEntryPoint()));
        }
        // A middleware has no effect without a label that names it, so a file without middlewares counts as present
        // too.
        if (config.fileMillis() != 0 || !config.middlewares().isEmpty()) {
            origin = origin.withConsulted(
                    OuterSetting.DOCKER_MIDDLEWARES,
                    labels.routers().stream()
                            .anyMatch(router -> router.middlewares().hasMappedProtection()));
        }
        boolean dependsOnFile = config.constraint().isPresent()
                || !config.entrypoints().isEmpty()
                || !config.middlewares().isEmpty();
        return dependsOnFile ? origin.withConfigMillis(config.fileMillis()) : origin;
    }

    private static Optional<String> publicLabel(DockerConfig config) {
        return config.constraint()
                .map(constraint -> constraint.label() + "=" + constraint.value())
                .or(config::formerPublicLabel);
    }

    private static boolean hasLabel(Container container, String wanted) {
        return container.labels().entrySet().stream()
                .anyMatch(label -> wanted.equals(label.getKey() + "=" + label.getValue()));
    }
}
