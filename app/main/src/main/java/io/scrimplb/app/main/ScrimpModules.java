package io.scrimplb.app.main;

import io.scrimplb.app.access.AccessModule;
import io.scrimplb.app.acme.AcmeModule;
import io.scrimplb.app.files.FilesModule;
import io.scrimplb.app.fleet.FleetModule;
import io.scrimplb.app.hosting.HostingModule;
import io.scrimplb.app.monitoring.MonitoringModule;
import io.scrimplb.app.platform.config.ConfigSchema;
import io.scrimplb.app.platform.config.ConfigSection;
import io.scrimplb.app.roles.balancer.FeatureModule;
import io.scrimplb.app.routing.local.DirectoryServers;
import java.util.ArrayList;
import java.util.List;

/** The feature modules of the program. To add or remove one, change this list and {@code app/features/pom.xml}. */
public final class ScrimpModules {
    /** All modules. The order determines how they are initialized and how their configuration keys are listed. */
    public static final List<FeatureModule> ALL = List.of(
            new HostingModule(),
            new AcmeModule(),
            new AccessModule(),
            new FilesModule(),
            new MonitoringModule(),
            new FleetModule());

    private ScrimpModules() {}

    /** Returns the configuration schema, including the sections of all modules. */
    public static ConfigSchema schema() {
        List<ConfigSection> sections = new ArrayList<>();
        for (FeatureModule module : ALL) {
            sections.addAll(module.sections());
        }
        return new ConfigSchema(sections);
    }

    /** Returns the module that provides the file server, or a stub if there is no such module. */
    public static DirectoryServers.Provider directoryServers() {
        for (FeatureModule module : ALL) {
            if (module instanceof DirectoryServers.Provider provider) {
                return provider;
            }
        }
        return state -> DirectoryServers.NONE;
    }
}
