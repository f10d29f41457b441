package io.scrimplb.app.core.config;

import io.scrimplb.membership.TunnelMode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Settings for backends.
 *
 * @param applicationConfigDir directory with application files, watched for changes
 * @param allowedDirs where the directories and sockets of those applications have to be
 * @param allowedUnits the systemd services that those applications may name
 * @param drain time for requests in flight when the backend stops, and for {@code scrimp drain}
 * @param applications applications without a file of their own, one for each endpoint
 * @param configuredTunnel empty for the default; see {@link ScrimpConfig#tunnel}
 * @param sections the records that the {@link ConfigSection}s of the feature modules have made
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

    /** The settings of a feature module, by the type of their record. Empty if the section is optional and absent. */
    public <T> Optional<T> section(Class<T> type) {
        return sections.stream().filter(type::isInstance).map(type::cast).findFirst();
    }

    /** Empty without {@code application-config-dir}. */
    public Optional<ApplicationDirectory> applicationDirectory() {
        return applicationConfigDir.map(directory -> new ApplicationDirectory(directory, allowedDirs, allowedUnits));
    }
}
