package io.scrimplb.app.core.config;

import io.scrimplb.app.model.application.LoginConfig;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Exposes the parts of a feature module's configuration that affect routing. It is implemented by the record of the
 * module's section.
 */
public interface RoutingHints {
    /** The name of the console's upstream. It is not a valid application name, so it cannot collide with one. */
    String CONSOLE_UPSTREAM = "scrimp:console";

    /** Returns the domain on which the feature serves the console. Applications cannot use this domain. */
    default Optional<String> consoleDomain() {
        return Optional.empty();
    }

    /** Returns the logins that {@code auth} filters can refer to. */
    default List<LoginConfig> logins() {
        return List.of();
    }

    /**
     * Returns whether and where the feature orders certificates, or empty if the feature does not deal with
     * certificates.
     */
    default Optional<TlsConfig.Ordering> certificateOrdering() {
        return Optional.empty();
    }

    /**
     * Returns the applications that the feature scales, as a map from application name to domains. Different owners may
     * use the same application name, so the domains identify which application is meant.
     */
    default Map<String, Set<String>> scaledApplications() {
        return Map.of();
    }

    /** Returns the address of the feature's name server. Applications cannot use its port. */
    default Optional<InetSocketAddress> nameServer() {
        return Optional.empty();
    }
}
