package io.scrimplb.app.runtime;

import io.scrimplb.app.admin.Resource;
import io.scrimplb.app.api.ConfigResources;
import io.scrimplb.app.api.EffectiveConfigResources;
import io.scrimplb.app.api.LogLevel;
import io.scrimplb.app.api.ProcessResources;
import io.scrimplb.app.control.ControlLoop;
import io.scrimplb.app.store.ConfigStore;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/** What the admin API of a load balancer offers about its configuration. Stateless. */
final class ConfigurationApi {
    private ConfigurationApi() {}

    /** @param reload returns what is wrong with the configuration, one line each */
    static List<Resource> of(
            ConfigStore store, ConfigInForce config, ControlLoop control, Supplier<List<String>> reload) {
        List<Resource> all = new ArrayList<>(new ConfigResources(store, config).resources());
        all.addAll(ProcessResources.of(new LogLevel(), reload));
        all.addAll(EffectiveConfigResources.of(
                config::loaded, config::shared, () -> control.status().registry()));
        return all;
    }
}
