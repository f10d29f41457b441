package io.scrimplb.app.routing.control;

import io.scrimplb.app.routing.planner.Plan;
import io.scrimplb.app.routing.registry.MemberChange;
import io.scrimplb.app.routing.registry.SavedBackend;
import io.scrimplb.membership.Claims;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.SpecProblem;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Receives the results of the control loop on behalf of the proxy and other components. All methods are called on the
 * control thread.
 */
public interface ControlOutput {
    /**
     * Applies a spec to the proxy. Reapplying the current spec retries listeners that could not be bound.
     *
     * @return the parts of the spec that could not be applied
     */
    List<SpecProblem> apply(ProxySpec spec);

    /** Reports that clients are served by the spec of a plan. Not called while they still wait. */
    default void served(Plan plan) {}

    /**
     * Sets whether all new requests and connections must wait, because the proxy's spec is outdated and cannot be
     * replaced. Must work without free memory.
     */
    default void setSuspended(boolean suspended) {}

    /** Returns whether {@link #apply} opens any listeners. */
    default boolean listens() {
        return true;
    }

    /**
     * Checks whether an endpoint accepts connections. Must not block.
     *
     * @param answer receives the result; may be called on any thread
     */
    default void check(InetSocketAddress endpoint, Consumer<Boolean> answer) {
        answer.accept(true);
    }

    default void memberChanged(MemberChange change) {}

    /**
     * Reports each member's handle, the name that identifies it in the proxy's specs.
     *
     * <p>Called before {@link #apply}, so that a new member's state (such as draining) takes effect before it can
     * receive requests.
     *
     * @param handles maps member IDs to handles; usually unchanged since the previous call
     * @param machineNames maps handles to machine names
     */
    default void handlesKnown(Map<String, String> handles, Map<String, String> machineNames) {}

    /** Reports the drained applications by member ID. Called between {@link #handlesKnown} and {@link #apply}. */
    default void drainsAnnounced(Map<String, Set<String>> drains) {}

    /**
     * Called when the set of hosts eligible for a certificate changes. A host is eligible if it belongs to an
     * application, is served with TLS, and is allowed by both the operator and the member's token.
     *
     * @param hosts all eligible hosts in lower case, mapped to the rights of their sources. May include wildcards such
     *     as {@code *.example.com}, but never {@code *}
     */
    default void certificateHostsChanged(Map<String, Claims> hosts) {}

    /**
     * Receives the current backends. The receiver can save them, so that a restarted load balancer can forward requests
     * before the backends have reconnected.
     *
     * @param backends all currently known backends, even if nothing has changed since the previous call
     * @param complete whether the proxy has finished learning the cluster's applications and can serve at least one
     */
    default void backendsKnown(List<SavedBackend> backends, boolean complete) {}

    /**
     * Reports why parts of a backend's announcement were rejected. Called whenever the reasons change.
     *
     * @param memberId the backend's ID
     * @param lines one line per problem; empty if nothing is rejected
     */
    default void refused(String memberId, List<String> lines) {}

    /**
     * Receives an estimate of the heap needed for the routes, endpoints and settings in the spec that is about to be
     * applied.
     */
    default void heapEstimated(long bytes) {}
}
