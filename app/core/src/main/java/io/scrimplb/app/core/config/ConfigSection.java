package io.scrimplb.app.core.config;

import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.membership.Role;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * An object or a list in {@code load-balancer-config} or {@code backend-config} that belongs to a feature module. The module declares its keys, checks
 * them, and converts them to a record, which it gets back from {@link LoadBalancerConfig#section} or {@link BackendConfig#section}.
 * Implementations have no state.
 */
public interface ConfigSection {
    /**
     * The position of a section among the common configuration keys. Sections with the same position are listed and
     * checked in module order. Warnings are reported in the order of these constants.
     */
    enum Place {
        /** A section that is listed at the end of {@code load-balancer-config}. */
        LOAD_BALANCER,
        /** A section that is listed in {@code backend-config}. */
        BACKEND,
        /** A section that decides who may log in. It is listed in {@code load-balancer-config}, after {@code static-backends}. */
        LOGINS,
        /** A section that provides certificates. It is listed in {@code load-balancer-config}, after the keys for certificate files. */
        CERTIFICATES;

        Role role() {
            return this == BACKEND ? Role.BACKEND : Role.LOAD_BALANCER;
        }

        /** Returns the keys of the sections that are at this place. */
        List<Key<?>> keysOf(List<ConfigSection> sections) {
            List<Key<?>> keys = new ArrayList<>();
            for (ConfigSection section : sections) {
                if (section.place() == this) {
                    keys.add(section.key());
                }
            }
            return keys;
        }
    }

    /**
     * Returns the section's configuration key. If the section is an object, as most are, the other methods receive that
     * object's values. If the section is a list, they receive the enclosing object's values.
     */
    Key<?> key();

    default Place place() {
        return Place.LOAD_BALANCER;
    }

    /**
     * Reports values that contradict each other. Invalid values have already been reported, and are missing here.
     *
     * @param root the whole configuration
     */
    default void check(Values section, Values root, ProblemList problems) {}

    /** Reports values that are valid but probably unintended. Called only for a configuration without problems. */
    default void warn(Values section, ConfigWarnings warnings) {}

    /**
     * Converts a valid section to its record, usually with {@link Values#to}. Not called if the section is optional and
     * absent.
     */
    Record toConfig(Values section, Values root);

    /** Returns the values that command-line flags set in this section. They override the file and the environment. */
    default Optional<ConfigNode.Mapping> fromFlags(Overrides flags) {
        return Optional.empty();
    }

    /**
     * Returns whether a load balancer applies changes to this section on reload. Otherwise the reload reports that a
     * restart is needed.
     */
    default boolean isReloadable() {
        return false;
    }
}
