package io.scrimplb.app.hosting.config;

import io.scrimplb.app.model.application.SettingsLayer;
import io.scrimplb.app.platform.config.ScrimpConfig;
import java.net.SocketAddress;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Settings for watching Docker or Podman.
 *
 * @param socket the engine's Unix socket or unresolved host address; empty to search for the socket
 * @param labels additional label formats to read, such as Traefik's
 * @param trustImages whether to use labels and variables that a container inherits from its image
 * @param defaultDomain the pattern for the domain of a container that names none
 * @param entrypoints the filters of each Traefik entry point that is served; empty to assume the conventional names.
 *     The key of a combination has the sorted names, joined by {@code +}
 * @param traefikConfirmed whether Traefik's labels are used without {@code scrimp confirm}
 * @param traefikWildcards whether the wildcards in Traefik's {@code tls.domains} replace the hosts' own certificates
 * @param middlewares the filters that replace Traefik's middlewares, by {@link #traefikName}
 * @param constraint the label that marks the public containers, if not all are public
 * @param formerPublicLabel the {@code NAME=VALUE} of a constraint that is no longer configured
 * @param fileMillis the time of the configuration file, or 0 if there is none
 */
public record DockerConfig(
        boolean enabled,
        Optional<SocketAddress> socket,
        Set<Labels> labels,
        boolean trustImages,
        Optional<String> defaultDomain,
        Map<String, List<SettingsLayer.Filter>> entrypoints,
        boolean traefikConfirmed,
        boolean traefikWildcards,
        Map<String, List<SettingsLayer.Filter>> middlewares,
        Optional<Constraint> constraint,
        Optional<String> formerPublicLabel,
        long fileMillis) {
    /** A container gets {@code filters} unless it has {@code label} with exactly this value. */
    public record Constraint(String label, String value, List<SettingsLayer.Filter> filters) {}

    /** The programs whose labels can be read. */
    public enum Labels {
        SCRIMP,
        TRAEFIK,
        VIRTUAL_HOST
    }

    /** The name of this configuration section. Problems with containers are also reported under this name. */
    public static final String NAME = "docker";

    public DockerConfig {
        labels = Set.copyOf(labels);
        entrypoints = Map.copyOf(entrypoints);
        middlewares = Map.copyOf(middlewares);
    }

    /** Returns a name in lower case and without {@code @docker}. With another suffix, it names a different object. */
    public static String traefikName(String written) {
        return written.strip().toLowerCase(Locale.ROOT).replaceFirst("@docker$", "");
    }

    /** Returns whether a filter may keep a request from the application. */
    public static boolean restricts(SettingsLayer.Filter filter) {
        return !filter.accessHash().isEmpty() || filter.kind().equals("respond");
    }

    public DockerConfig withFormerPublicLabel(String label) {
        return with(Optional.of(label), fileMillis);
    }

    public DockerConfig withFileMillis(long millis) {
        return with(formerPublicLabel, millis);
    }

    private DockerConfig with(Optional<String> label, long millis) {
        return new DockerConfig(
                enabled,
                socket,
                labels,
                trustImages,
                defaultDomain,
                entrypoints,
                traefikConfirmed,
                traefikWildcards,
                middlewares,
                constraint,
                label,
                millis);
    }

    public boolean readsTraefik() {
        return labels.contains(Labels.TRAEFIK);
    }

    /** Returns the default domain of an application, if a pattern is configured. */
    public Optional<String> domainOf(String application) {
        return defaultDomain.map(pattern -> domainOf(pattern, application));
    }

    /** Returns the domain that a pattern for {@link #defaultDomain} gives to an application. */
    public static String domainOf(String pattern, String application) {
        return pattern.replace("{name}", application.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]+", "-"));
    }

    /** Returns the settings, or empty if container discovery is disabled. */
    public static Optional<DockerConfig> of(ScrimpConfig config) {
        return config.backend().section(DockerConfig.class).filter(DockerConfig::enabled);
    }
}
