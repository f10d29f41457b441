package io.scrimplb.app.agent.config;

import io.scrimplb.app.core.config.ScrimpConfig;
import io.scrimplb.membership.Role;
import java.net.SocketAddress;
import java.util.Optional;
import java.util.Set;

/**
 * How a process follows Docker or Podman.
 *
 * @param socket the engine's Unix socket, or its host, which has not been looked up yet. Empty to search for the socket
 * @param labels the labels of other programs that are read too
 * @param trustImages whether the labels and variables that a container inherits from its image count as its own
 */
public record DockerConfig(boolean enabled, Optional<SocketAddress> socket, Set<Labels> labels, boolean trustImages) {
    /** The programs whose labels can be read. */
    public enum Labels {
        SCRIMP,
        TRAEFIK,
        VIRTUAL_HOST
    }

    /** The key, and the subject of the problems with containers. */
    public static final String NAME = "docker";

    public DockerConfig {
        labels = Set.copyOf(labels);
    }

    /** Returns the settings of a role, or empty if it follows no engine. */
    public static Optional<DockerConfig> of(ScrimpConfig config, Role role) {
        Optional<DockerConfig> section = role == Role.BACKEND
                ? config.backend().section(DockerConfig.class)
                : config.loadBalancer().section(DockerConfig.class);
        return section.filter(DockerConfig::enabled);
    }
}
