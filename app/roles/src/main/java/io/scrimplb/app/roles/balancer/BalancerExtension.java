package io.scrimplb.app.roles.balancer;

import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.platform.admin.Caller;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.platform.store.Configuration;
import io.scrimplb.app.routing.status.ClusterEvent;
import io.scrimplb.membership.Claims;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.SpecProblem;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Hooks through which a feature module extends a load balancer; see {@link BalancerCore#extend}. Extensions are called
 * in module order and on various threads. A method must not block unless its documentation allows it.
 */
public interface BalancerExtension {
    /**
     * Lets this extension modify a spec before the proxy receives it, for example to add filters. Called on the control
     * thread. Only the first call, which precedes the opening of the ports, may block for a limited time. A later call may
     * wait briefly for a port to close.
     */
    default ProxySpec bind(ProxySpec spec) {
        return spec;
    }

    /**
     * Called on the control thread after the proxy has applied a spec. {@code problems} lists the parts that could not
     * be applied.
     */
    default void applied(ProxySpec spec, List<SpecProblem> problems) {}

    /**
     * Reports the hosts that need a certificate. Called on the control thread whenever they change.
     *
     * @param hosts maps each host name to the rights of the source that defines it
     */
    default void certificateHostsChanged(Map<String, Claims> hosts) {}

    /** Called on the control thread when the backends in the registry change. */
    default void backendsChanged() {}

    /** Called when the shared configuration changes, after {@link ActiveConfig} has been updated. */
    default void documentsChanged(Configuration documents) {}

    /** Called after the configuration file has been reloaded successfully. May block. */
    default void reloaded(LoadedConfig fresh) {}

    /** Called when the settings that come from the files of other load balancers may have changed. */
    default void settingsAdopted() {}

    /** Called when this load balancer's cluster address changes. */
    default void moved() {}

    /** Called when a feature reports an event for the event log. */
    default void happened(ClusterEvent event) {}

    /**
     * Returns the display name of the endpoint at an address, or the argument itself if the extension does not
     * recognize it.
     */
    default String label(String address) {
        return address;
    }

    /** Returns where the named application is defined, or empty if this extension does not provide it. */
    default Optional<ValueOrigin> origin(String application) {
        return Optional.empty();
    }

    /**
     * Returns the path of the API call with which a caller can undo the change that an event's
     * revision names, or empty if this extension cannot undo it.
     */
    default Optional<String> undoPath(String revision, Caller caller) {
        return Optional.empty();
    }

    /** Returns the extension's sections of the file that {@code scrimp config export} writes. */
    default List<ExportedTable> exportedTables() {
        return List.of();
    }

    /** Returns whether the extension offers an application that has no explicit listen port. */
    default boolean usesDefaultPort() {
        return false;
    }

    /** Returns the reasons why the correct certificates cannot be served yet. */
    default List<String> certificatesNotReady() {
        return List.of();
    }

    /**
     * Returns what this extension still lacks, such as an open port. A new process does not take over until this list is
     * empty, unless the old process was not ready either.
     */
    default List<String> obstaclesToTakeover() {
        return List.of();
    }

    /** Called when this load balancer has begun to accept the clients of another, which has yet to drain. May block briefly. */
    default void takingOver() {}

    /** Called when another process has taken over and this process starts draining. */
    default void replaced() {}

    /** Returns false if this load balancer is set up so that no clients are sent to it. */
    default boolean expectsClients() {
        return true;
    }

    /**
     * Asks the load balancers that send requests to this one to send them elsewhere, because this one is stopping. May
     * block briefly.
     *
     * @return false if they have nowhere else to send some of them
     */
    default boolean moveClients() {
        return true;
    }

    /** Blocks until the requests of those load balancers have ended here, and the sessions that another can take. */
    default void awaitMovedClients(Duration limit) {}

    /**
     * Blocks until the extension's in-flight requests have finished. Called after the proxy's requests have finished.
     *
     * @param limit the maximum time to wait; negative if the drain time has already elapsed
     * @return whether all requests have finished
     */
    default boolean drain(Duration limit) {
        return true;
    }
}
