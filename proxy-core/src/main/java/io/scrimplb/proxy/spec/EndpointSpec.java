package io.scrimplb.proxy.spec;

import java.net.InetSocketAddress;
import java.util.Optional;

/**
 * One address of an upstream. An endpoint is identified by its upstream, address and member. While these are unchanged,
 * its state, such as the number of requests in flight, survives a swap.
 *
 * @param member the ID of the member that offers the endpoint, or {@link #STATIC_MEMBER}
 * @param address the application's resolved address
 * @param weight the relative share of requests, from 0 to 1000; with 0, only clients with its sticky cookie are served
 * @param suspected whether the cluster suspects that the member has failed; the endpoint is then used only for existing
 *     sessions or as a last resort
 * @param leaving whether the member is about to leave; the endpoint is then used only as a last resort
 * @param state the state set by the operator
 * @param version the application version, used by {@link SplitSpec}; may be empty
 * @param child describes the child load balancer at this address; empty for an application
 * @param check a health check that overrides the upstream's check
 * @param name distinguishes the endpoint from its member's other endpoints in the upstream; may be empty
 * @param content the directory or Unix socket behind the endpoint; empty if the application listens on the port itself
 */
public record EndpointSpec(
        String member,
        InetSocketAddress address,
        int weight,
        boolean suspected,
        boolean leaving,
        AdminState state,
        String version,
        Optional<ChildSpec> child,
        Optional<HealthCheckSpec> check,
        String name,
        Optional<LocalContent> content) {
    /** The member ID of endpoints defined in the load balancer's own configuration. */
    public static final String STATIC_MEMBER = "static";

    /**
     * The endpoint name that marks a placeholder for an application that was stopped on purpose. The proxy never sends
     * a request to such an endpoint, even if it is reported as ready.
     */
    public static final String STOPPED = "[stopped]";

    /** An endpoint without a name. */
    public EndpointSpec(
            String member,
            InetSocketAddress address,
            int weight,
            boolean suspected,
            boolean leaving,
            AdminState state,
            String version,
            Optional<ChildSpec> child,
            Optional<HealthCheckSpec> check) {
        this(member, address, weight, suspected, leaving, state, version, child, check, "", Optional.empty());
    }

    /** Creates an endpoint for an application rather than a child load balancer. */
    public EndpointSpec(
            String member,
            InetSocketAddress address,
            int weight,
            boolean suspected,
            boolean leaving,
            AdminState state,
            String version) {
        this(member, address, weight, suspected, leaving, state, version, Optional.empty(), Optional.empty());
    }

    /** Creates a statically configured endpoint with a weight of 100. */
    public EndpointSpec(InetSocketAddress address) {
        this(STATIC_MEMBER, address, 100, false);
    }

    /** Creates an enabled endpoint whose member is not leaving. */
    public EndpointSpec(String member, InetSocketAddress address, int weight, boolean suspected) {
        this(member, address, weight, suspected, false, AdminState.ENABLED, "");
    }
}
