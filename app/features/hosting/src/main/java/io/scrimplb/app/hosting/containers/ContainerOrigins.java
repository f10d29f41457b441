package io.scrimplb.app.hosting.containers;

import io.scrimplb.app.hosting.config.DockerConfig;
import io.scrimplb.app.hosting.containers.engine.Container;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.model.application.Origin.OuterSetting;
import io.scrimplb.app.model.application.Restriction;
import io.scrimplb.app.model.application.SettingsLayer;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.proxy.spec.FilterSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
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

    static Origin of(Application definition, Container container, ContainerLabels labels, DockerConfig config) {
        var origin = new Origin(
                Origin.Kind.CONTAINER, labels.service(), container.created().toEpochMilli());
        boolean isPublic =
                publicLabel(config).filter(label -> hasLabel(container, label)).isPresent();
        if (isPublic || config.constraint().isPresent()) {
            origin = origin.withConsulted(OuterSetting.DOCKER_CONSTRAINT, !isPublic);
        }
        // Only a load balancer of state format 3 or earlier reads the next two settings.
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
        Origin.Attribution filters = attribute(definition, labels, config, !isPublic);
        if (filters.isTraefik() || !filters.layers().isEmpty()) {
            origin = origin.withAttribution(filters);
        }
        boolean dependsOnFile = config.constraint().isPresent()
                || !config.entrypoints().isEmpty()
                || !config.middlewares().isEmpty();
        return dependsOnFile ? origin.withConfigMillis(config.fileMillis()) : origin;
    }

    private static Origin.Attribution attribute(
            Application definition, ContainerLabels labels, DockerConfig config, boolean isConstrained) {
        List<SettingsLayer.Filter> ofConstraint =
                config.constraint().map(DockerConfig.Constraint::filters).orElse(List.of());
        List<FilterSpec> mapped = Stream.concat(
                        config.entrypoints().values().stream(), config.middlewares().values().stream())
                .flatMap(List::stream)
                .flatMap(filter -> filter.specs().stream())
                .map(FilterSpec::unconditional)
                .toList();
        List<String> own = labels.parsed().stream()
                .filter(labelled -> labelled.config().name().equals(definition.name()))
                .flatMap(labelled -> labelled.ownHashes().stream())
                .toList();
        Map<String, Restriction.Layer> layers = new TreeMap<>();
        List<String> configured = new ArrayList<>();
        for (SettingsLayer.Filter filter : definition.options().settings().accessFilters()) {
            String hash = filter.accessHash();
            if (!own.contains(hash)) {
                layers.put(hash, Restriction.Layer.TRAEFIK);
                if (mapped.contains(filter.specs().get(0).unconditional())) {
                    configured.add(hash);
                }
            } else if (isConstrained
                    && ofConstraint.stream().anyMatch(added -> added.specs().equals(filter.specs()))) {
                layers.put(hash, Restriction.Layer.CONSTRAINT);
                configured.add(hash);
            }
        }
        return new Origin.Attribution(labels.fromTraefik(), layers, configured);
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
