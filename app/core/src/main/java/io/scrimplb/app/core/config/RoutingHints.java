package io.scrimplb.app.core.config;

import java.net.InetSocketAddress;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** What the routing has to know about a section of a feature module. The section's record implements it. */
public interface RoutingHints {
    /** The applications that the feature scales, by name, each with the domains that tell it from applications of other owners. */
    default Map<String, Set<String>> scaledApplications() {
        return Map.of();
    }

    /** The address of the feature's name server, whose port no application may get. */
    default Optional<InetSocketAddress> nameServer() {
        return Optional.empty();
    }
}
