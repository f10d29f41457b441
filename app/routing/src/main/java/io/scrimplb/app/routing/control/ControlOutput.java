package io.scrimplb.app.routing.control;

import io.scrimplb.app.routing.registry.MemberChange;
import io.scrimplb.app.routing.registry.SavedBackend;
import io.scrimplb.membership.Claims;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.SpecProblem;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** The proxy and everything else that depends on the control loop. Called on the control thread only. */
public interface ControlOutput {
    /**
     * Applies a spec to the proxy. Applying the present one again retries listeners that could not be bound.
     *
     * @return what had to be left out
     */
    List<SpecProblem> apply(ProxySpec spec);

    /** Whether {@link #apply} opens listeners at all. */
    default boolean listens() {
        return true;
    }

    /**
     * Checks whether an endpoint accepts connections. Must not block.
     *
     * @param answer gets the outcome, on any thread
     */
    default void check(InetSocketAddress endpoint, Consumer<Boolean> answer) {
        answer.accept(true);
    }

    default void memberChanged(MemberChange change) {}

    /**
     * The names that members have in the specs from now on. Called before {@link #apply}, so that what a member says about its
     * endpoints holds for their first request.
     *
     * @param handles by member id; usually the same as before
     * @param machineNames the names of their machines, by handle
     */
    default void handlesKnown(Map<String, String> handles, Map<String, String> machineNames) {}

    /**
     * The set of hosts that may have a certificate changed. Each of them belongs to an application, is served with TLS,
     * and is allowed by the operator and the member's token.
     *
     * @param hosts all of them in lower case, {@code *.example.com} included; never {@code *}. Each has the rights of its owner
     */
    default void certificateHosts(Map<String, Claims> hosts) {}

    /**
     * Backends that the next run of this process should know, so that it can serve their applications at once.
     *
     * @param backends all of them; usually the same as before
     * @param complete whether all applications in the cluster are known and in force, and one of them has a route and an endpoint
     */
    default void backendsKnown(List<SavedBackend> backends, boolean complete) {}

    /**
     * The refusals of a backend changed: what it offers and does not get.
     *
     * @param memberId identity of the backend
     * @param lines one per problem; empty if the backend gets everything
     */
    default void refused(String memberId, List<String> lines) {}

    /** Applications take this much heap from the next spec on. */
    default void heapNeeded(long bytes) {}
}
