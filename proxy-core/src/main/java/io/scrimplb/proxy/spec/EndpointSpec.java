package io.scrimplb.proxy.spec;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Optional;

/**
 * One address of an upstream. An endpoint keeps its runtime state across configuration changes, as long as its
 * upstream, address and member stay the same.
 *
 * @param member the ID of the member that announced the endpoint, or {@link #STATIC_MEMBER}
 * @param address the application's resolved address
 * @param weight the relative share of requests, from 0 to 1000. An endpoint with weight 0 serves only sticky sessions
 * @param suspected whether the member may have failed. If so, the endpoint is used only for existing sessions or as a
 *     last resort
 * @param leaving whether the member is about to leave. If so, the endpoint is used only as a last resort
 * @param state the state set by the operator
 * @param version the application version, used by {@link SplitSpec}; may be empty
 * @param child present if the endpoint is a child load balancer
 * @param check a health check that overrides the upstream's check
 * @param name distinguishes endpoints on the same member; may be empty
 * @param content present if the endpoint serves a directory or Unix socket
 * @param unproven whether the endpoint has not passed a check that somebody else runs. If so, it is a last resort
 * @param capacity the size of the server, if no member reports its load
 * @param instance changes when the program at the address is replaced, so that its cached responses are dropped; may be
 *     empty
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
        Optional<LocalContent> content,
        boolean unproven,
        Optional<Capacity> capacity,
        String instance) {
    /**
     * The value of {@code member} for an endpoint that no cluster member has announced, because it is defined in the
     * load balancer's own configuration.
     */
    public static final String STATIC_MEMBER = "static";

    /**
     * The name of the placeholder endpoint that represents a deliberately stopped application. An endpoint with this
     * name never receives requests.
     */
    public static final String STOPPED = "[stopped]";

    /**
     * Identifies the program behind an endpoint, which several applications may share.
     *
     * @param target its port, or the ID of its directory or Unix socket
     */
    public record Server(InetAddress host, String target) {
        public static Server of(InetSocketAddress address, Optional<LocalContent> content) {
            InetAddress host = address.getAddress();
            InetAddress canonical = TunnelAddress.is(host) ? TunnelAddress.canonical(host) : host;
            return new Server(
                    host.isLoopbackAddress() ? InetAddress.getLoopbackAddress() : canonical,
                    content.map(LocalContent::id).orElseGet(() -> Integer.toString(address.getPort())));
        }
    }

    /** An endpoint whose instances are not told apart. */
    public EndpointSpec(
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
            Optional<LocalContent> content,
            boolean unproven,
            Optional<Capacity> capacity) {
        this(
                member, address, weight, suspected, leaving, state, version, child, check, name, content, unproven,
                capacity, "");
    }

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
        this(
                member,
                address,
                weight,
                suspected,
                leaving,
                state,
                version,
                child,
                check,
                "",
                Optional.empty(),
                false,
                Optional.empty());
    }

    /** Creates an ordinary endpoint, one that is not a child load balancer. */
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
        this(address, Optional.empty());
    }

    /** Creates a statically configured endpoint that may be a directory or a Unix socket. */
    public EndpointSpec(InetSocketAddress address, Optional<LocalContent> content) {
        this(
                STATIC_MEMBER,
                address,
                100,
                false,
                false,
                AdminState.ENABLED,
                "",
                Optional.empty(),
                Optional.empty(),
                "",
                content,
                false,
                Optional.empty());
    }

    /** Creates an enabled endpoint whose member is not leaving. */
    public EndpointSpec(String member, InetSocketAddress address, int weight, boolean suspected) {
        this(member, address, weight, suspected, false, AdminState.ENABLED, "");
    }
}
