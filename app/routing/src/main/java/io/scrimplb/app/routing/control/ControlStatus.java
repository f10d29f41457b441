package io.scrimplb.app.routing.control;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.routing.registry.RegistryStatus;
import java.util.List;

/**
 * A snapshot of the control loop's state.
 *
 * @param revision the revision of the current spec, or 0 before the first spec
 * @param registry the members and applications
 * @param listeners the listeners in the spec
 * @param problems all problems of the registry, the proxy and the cluster
 * @param settled whether all applications in the cluster are known and applied; see {@link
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
