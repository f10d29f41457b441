package io.scrimplb.app.hosting.edit;

import io.scrimplb.app.platform.config.MachineSettings;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.app.routing.planner.Definition;
import io.scrimplb.app.routing.registry.RegistryStatus;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * What a load balancer knows beyond its own files.
 *
 * @param definitions supplies the definitions of all sources, those in force first; blocks
 * @param settings supplies the settings in the configuration of each load balancer
 * @param isAlone tells whether the cluster has no other load balancer
 */
public record BalancerView(
        SharedDocuments documents,
        Supplier<RegistryStatus> registry,
        Supplier<List<Definition>> definitions,
        Supplier<ApplicationDefaults> defaults,
        Supplier<List<MachineSettings>> settings,
        BooleanSupplier isAlone) {}
