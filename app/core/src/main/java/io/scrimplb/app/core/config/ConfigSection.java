package io.scrimplb.app.core.config;

import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.membership.Role;
import java.util.Optional;

/**
 * An object in {@code load-balancer-config} or {@code backend-config} that belongs to a feature module. The module declares its keys, checks
 * them, and converts them to a record, which it gets back from {@link LoadBalancerConfig#section} or {@link BackendConfig#section}.
 * Implementations have no state.
 */
public interface ConfigSection {
    /** The key of the object, with the keys inside it as its type. */
    Key<Values> key();

    /** Whether the object is in {@code load-balancer-config} or in {@code backend-config}. */
    default Role role() {
        return Role.LOAD_BALANCER;
    }

    /**
     * Reports values that contradict each other. Invalid values have already been reported, and are missing here.
     *
     * @param root the whole configuration
     */
    default void check(Values section, Values root, ProblemList problems) {}

    /** Reports values that are valid but probably unintended. Called only for a configuration without problems. */
    default void warn(Values section, ConfigWarnings warnings) {}

    /** Converts a section without problems to its record, usually with {@link Values#to}. Not called for an optional section that is absent. */
    Record toConfig(Values section, Values root);

    /** The values that command-line flags set in this section. They override the file and the environment. */
    default Optional<ConfigNode.Mapping> fromFlags(Overrides flags) {
        return Optional.empty();
    }

    /** Whether a reload applies changes to this section of a load balancer. If not, it reports that they need a restart. */
    default boolean isReloadable() {
        return false;
    }
}
