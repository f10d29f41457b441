package io.scrimplb.app.routing.balancer;

import io.scrimplb.app.core.config.LoadedConfig;
import io.scrimplb.app.core.store.Configuration;
import io.scrimplb.app.model.schema.ValueOrigin;
import io.scrimplb.app.routing.status.ClusterEvent;
import io.scrimplb.membership.Claims;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.SpecProblem;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Lets a feature module take part in what a load balancer does; see {@link BalancerCore#extend}. Extensions are called in the order of
 * their modules, on various threads, and must not block unless a method says so.
 */
public interface BalancerExtension {
    /** Completes a spec before the proxy gets it, for example with filters that need more than the proxy has. On the control thread. */
    default ProxySpec bind(ProxySpec spec) {
        return spec;
    }

    /** The proxy has taken a spec, except for the parts that {@code problems} names. On the control thread. */
    default void applied(ProxySpec spec, List<SpecProblem> problems) {}

    /** The hosts that need a certificate have changed. Each comes with the rights of its owner. On the control thread. */
    default void certificateHostsChanged(Map<String, Claims> hosts) {}

    /** The backends that the registry knows have changed. On the control thread. */
    default void backendsChanged() {}

    /** The shared configuration has changed, and {@link ActiveConfig} already has it. */
    default void documentsChanged(Configuration documents) {}

    /** The configuration file was read again, and is valid. May block. */
    default void reloaded(LoadedConfig fresh) {}

    /** This load balancer has got another address in the cluster. */
    default void moved() {}

    /** A feature reports an event for the event log. */
    default void happened(ClusterEvent event) {}

    /** Returns what people call the endpoint at an address. Any other value is returned unchanged. */
    default String label(String address) {
        return address;
    }

    /** Where the extension's own application of this name is defined; empty if it has none. */
    default Optional<ValueOrigin> origin(String application) {
        return Optional.empty();
    }

    /** Whether the extension offers an application that names no listen port. */
    default boolean usesDefaultPort() {
        return false;
    }

    /** The reasons why clients would not get the right certificates yet. */
    default List<String> certificatesNotReady() {
        return List.of();
    }

    /** The reasons why this process cannot replace another one yet, although it is ready. */
    default List<String> portsNotOpen() {
        return List.of();
    }

    /** Another process has taken over, and this one begins to drain. */
    default void replaced() {}

    /**
     * Waits for the extension's own requests in flight, after those of the proxy have ended. Blocks.
     *
     * @param limit the longest time to wait; negative if the drain time is over
     * @return whether all of them have ended
     */
    default boolean drain(Duration limit) {
        return true;
    }
}
