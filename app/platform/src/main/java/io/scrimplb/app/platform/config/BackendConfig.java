package io.scrimplb.app.platform.config;

import io.scrimplb.app.model.application.AllowedDirs;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.model.problem.Installation;
import io.scrimplb.app.platform.config.application.AddedDirs;
import io.scrimplb.app.platform.config.application.ApplicationDirectory;
import io.scrimplb.membership.TunnelMode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * Settings for backends.
 *
 * @param applicationConfigDir the directory to watch for application files, or empty for the default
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
        List<Application> applications,
        Optional<TunnelMode> configuredTunnel,
        List<Record> sections) {
    public BackendConfig {
        allowedDirs = List.copyOf(allowedDirs);
        allowedUnits = List.copyOf(allowedUnits);
        applications = List.copyOf(applications);
        sections = List.copyOf(sections);
    }

    BackendConfig withOrigins(UnaryOperator<Origin> change) {
        List<Application> changed = applications.stream()
                .map(application -> application.withOrigin(change.apply(application.origin())))
                .toList();
        return new BackendConfig(
                applicationConfigDir, allowedDirs, allowedUnits, drain, changed, configuredTunnel, sections);
    }

    /** Returns a feature module's settings by record type, or empty if the section is optional and absent. */
    public <T> Optional<T> section(Class<T> type) {
        return sections.stream().filter(type::isInstance).map(type::cast).findFirst();
    }

    /**
     * Returns the application directory, or empty if there is neither {@code application-config-dir} nor a state directory.
     *
     * @param state the directory of the process's state files, which holds the default directory and the {@link AddedDirs}
     */
    public Optional<ApplicationDirectory> applicationDirectory(Optional<Path> state) {
        return applicationConfigDir
                .or(() -> state.map(path -> path.resolve(ApplicationDirectory.DEFAULT_NAME)))
                .map(directory -> directoryAt(directory, state));
    }

    /** Returns the directory into which users of the image mount application files, unless {@code application-config-dir} is set. */
    public Optional<ApplicationDirectory> mountedDirectory(Optional<Path> state) {
        boolean separate = Installation.CURRENT == Installation.IMAGE
                && Files.isDirectory(ApplicationDirectory.MOUNTED)
                && applicationConfigDir.isEmpty();
        return separate ? Optional.of(directoryAt(ApplicationDirectory.MOUNTED, state)) : Optional.empty();
    }

    private ApplicationDirectory directoryAt(Path directory, Optional<Path> state) {
        Supplier<AllowedDirs> allowed = () -> AllowedDirs.of(allowedDirs)
                .with(state.map(AddedDirs::new).map(AddedDirs::read).orElse(List.of()));
        return new ApplicationDirectory(directory, allowed, allowedUnits);
    }
}
