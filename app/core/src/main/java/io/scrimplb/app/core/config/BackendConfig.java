package io.scrimplb.app.core.config;

import io.scrimplb.membership.TunnelMode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Settings for backends.
 *
 * @param applicationConfigDir the directory to watch for application files
 * @param allowedDirs any directory or socket named in an application file must be under one of these paths
 * @param allowedUnits the systemd services that application files may refer to
 * @param drain how long shutdown and {@code scrimp drain} wait for in-flight requests
 * @param applications the applications that do not come from application files, with one element per endpoint
 * @param configuredTunnel the tunnel mode, or empty for the default; see {@link ScrimpConfig#tunnel}
 * @param sections the settings of the feature modules; see {@link ConfigSection}
 */
public record BackendConfig(
        Optional<Path> applicationConfigDir,
        List<Path> allowedDirs,
        List<String> allowedUnits,
        Duration drain,
        List<ApplicationDefinition> applications,
        Optional<TunnelMode> configuredTunnel,
        List<Record> sections) {
    public BackendConfig {
        allowedDirs = List.copyOf(allowedDirs);
        allowedUnits = List.copyOf(allowedUnits);
        applications = List.copyOf(applications);
        sections = List.copyOf(sections);
    }

    /** Returns a feature module's settings by record type, or empty if the section is optional and absent. */
    public <T> Optional<T> section(Class<T> type) {
        return sections.stream().filter(type::isInstance).map(type::cast).findFirst();
    }

    /** Returns the application directory, or empty if {@code application-config-dir} is not set. */
    public Optional<ApplicationDirectory> applicationDirectory() {
        return applicationConfigDir.map(directory -> new ApplicationDirectory(directory, allowedDirs, allowedUnits));
    }
}
