package io.scrimplb.app.routing.control;

import io.scrimplb.app.core.process.Problem;
import io.scrimplb.app.routing.registry.RegistryStatus;
import java.util.List;

/**
 * The state of the control loop at one moment.
 *
 * @param revision of the spec in force, 0 before the first
 * @param registry members and applications
 * @param listeners listeners of the spec
 * @param problems all problems of the registry, the proxy and the cluster
 * @param settled whether all applications in the cluster are known and in force; see {@link
 *     io.scrimplb.app.routing.registry.Registry#settled}
 */
public record ControlStatus(
        long revision,
        RegistryStatus registry,
        List<ListenerStatus> listeners,
        List<Problem> problems,
        boolean settled) {
    public static final ControlStatus EMPTY = new ControlStatus(0, RegistryStatus.EMPTY, List.of(), List.of(), false);

    public ControlStatus {
        listeners = List.copyOf(listeners);
        problems = List.copyOf(problems);
    }
}
