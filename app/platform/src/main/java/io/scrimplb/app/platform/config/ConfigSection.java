package io.scrimplb.app.platform.config;

import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.membership.Role;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The part of the configuration file that belongs to one feature module, such as {@code
 * acme}. An implementation declares the section's keys, validates them, and converts them to a record. At run time, the
 * module obtains that record from {@link LoadBalancerConfig#section} or {@link BackendConfig#section}. Implementations
 * are stateless.
 */
public interface ConfigSection {
    /**
     * The position of a section within the configuration. Sections at the same position are listed and checked in the
     * order of their modules. Warnings are reported in the order of these constants.
     */
    enum Place {
        /** A section that is listed after the load balancer's other keys. */
        LOAD_BALANCER,
        /** A section about this machine's applications, which both roles read. */
        BACKEND,
        /** A section that decides who may log in. It is listed after {@code static-backends}. */
        LOGINS,
        /**
         * The position for sections that provide certificates: following the
         * settings for certificate files.
         */
        CERTIFICATES;

        Role role() {
            return this == BACKEND ? Role.BACKEND : Role.LOAD_BALANCER;
        }

        /** Returns the keys of the sections that belong at this position in the configuration file. */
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
     * Returns this section's key in the configuration file.
     *
     * <p>The other methods receive the key's value in their {@code section} parameter. For a key that holds a list,
     * they receive the enclosing object.
     */
    Key<?> key();

    default Place place() {
        return Place.LOAD_BALANCER;
    }

    /**
     * Reports values that contradict each other. Individually invalid values have already been reported and removed.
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
     * Returns true if changes to this section take effect on reload, or false if they require a restart of the load
     * balancer.
     */
    default boolean isReloadable() {
        return false;
    }

    /** Returns true if this section describes the cluster, so that the other load balancers {@linkplain ClusterSettings adopt} it. */
    default boolean describesCluster() {
        return false;
    }
}
