package io.scrimplb.app.core.config;

import io.scrimplb.app.model.application.LoginConfig;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** What the routing has to know about a section of a feature module. The section's record implements it. */
public interface RoutingHints {
    /** The name of the console's upstream. No application can have it, because of the position of the colon. */
    String CONSOLE_UPSTREAM = "scrimp:console";

    /** The domain at which the feature serves the console, and which no application may get. */
    default Optional<String> consoleDomain() {
        return Optional.empty();
    }

    /** The logins that {@code auth} filters may name. */
    default List<LoginConfig> logins() {
        return List.of();
    }

    /** Whether and where the feature orders certificates. Empty if it has nothing to do with certificates. */
    default Optional<TlsConfig.Ordering> certificateOrdering() {
        return Optional.empty();
    }

    /** The applications that the feature scales, by name, each with the domains that tell it from applications of other owners. */
    default Map<String, Set<String>> scaledApplications() {
        return Map.of();
    }

    /** The address of the feature's name server, whose port no application may get. */
    default Optional<InetSocketAddress> nameServer() {
        return Optional.empty();
    }
}
