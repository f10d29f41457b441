package io.scrimplb.proxy.spec;

import java.net.InetSocketAddress;
import java.util.Optional;

/**
 * One address of an upstream. Upstream, address and member are its identity: while they stay the same, its state, such as the
 * number of requests in flight, survives a swap.
 *
 * @param member id of the member that offers it, or {@link #STATIC_MEMBER}
 * @param address resolved address of the application
 * @param weight share of the requests relative to other endpoints, 0 to 1000. With 0 it only serves clients that have its cookie
 * @param suspected whether the cluster suspects that the member is gone. The endpoint is then used only if there is no
 *     other one, and by its sessions
 * @param leaving whether the member is about to leave. The endpoint is then used only if there is no other one
 * @param state what the operator decided about it
 * @param version of the application there, for {@link SplitSpec}; empty if it has none
 * @param child what is behind it if it is another load balancer; empty for an application
 * @param check its own health check; empty for that of the upstream
 * @param name by which its member tells it from its other endpoints of the upstream; may be empty
 * @param content the directory or Unix socket behind it; empty for an application that listens on the port itself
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
    /** The member of endpoints that the load balancer's own configuration names. */
    public static final String STATIC_MEMBER = "static";

    /** The name of an endpoint whose member has stopped the application on purpose. It is held, whatever the member reports. */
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

    /** An endpoint that is the application itself. */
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

    /** An endpoint at a fixed address, with the weight 100. */
    public EndpointSpec(InetSocketAddress address) {
        this(STATIC_MEMBER, address, 100, false);
    }

    /** An enabled endpoint whose member stays. */
    public EndpointSpec(String member, InetSocketAddress address, int weight, boolean suspected) {
        this(member, address, weight, suspected, false, AdminState.ENABLED, "");
    }
}
