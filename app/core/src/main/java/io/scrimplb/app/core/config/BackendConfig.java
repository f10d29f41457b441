package io.scrimplb.app.core.config;

import io.scrimplb.membership.TunnelMode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Settings for backends.
 *
 * @param applicationConfigDir the directory of application files, which is watched for changes
 * @param allowedDirs the directories within which application files may refer to directories and sockets
 * @param allowedUnits the systemd services that application files may refer to
 * @param drain how long to wait for in-flight requests on shutdown and in {@code scrimp drain}
 * @param applications the applications defined outside application files, one entry per endpoint
 * @param configuredTunnel the tunnel mode, or empty for the default; see {@link ScrimpConfig#tunnel}
 * @param sections the records produced by the {@link ConfigSection}s of the feature modules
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
