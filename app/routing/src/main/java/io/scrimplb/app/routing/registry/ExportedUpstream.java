package io.scrimplb.app.routing.registry;

import io.scrimplb.membership.ApplicationProtocol;
import io.scrimplb.membership.Branch;
import io.scrimplb.membership.Claims;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * An upstream of this load balancer, with the details needed to announce it to parent load balancers.
 *
 * @param port the listen port on this load balancer
 * @param askedPort the requested listen port, or null to use each load balancer's default
 * @param routes the upstream's path prefixes on {@code port}, keyed by host; empty for TCP and UDP
 * @param onOtherPorts whether some members request a different port
 * @param tenant the token rights of a tenant that serves the upstream, or null if only the operator's machines serve it
 * @param versions the upstream's versions, with the serving versions first. Versions that were rolled back on this load
 *     balancer are omitted
 */
public record ExportedUpstream(
        UpstreamSpec upstream,
        ApplicationProtocol protocol,
        int port,
        @Nullable Integer askedPort,
        Map<String, Set<String>> routes,
        boolean onOtherPorts,
        @Nullable Claims tenant,
        List<Version> versions) {

    public String name() {
        return upstream.name();
    }

    /**
     * @param text the version string; empty for endpoints without a version
     * @param compatibleWith the version ranges that all endpoints of this version are compatible with
     * @param settings a JSON object with the settings to send to the parents, or null
     * @param endpoints empty if the load balancer generates the responses itself
     */
    public record Version(
            String text,
            List<String> compatibleWith,
            @Nullable String settings,
            List<Endpoint> endpoints) {}

    /**
     * @param member the member's name in the spec
     * @param weight the endpoint's weight; for a child load balancer, the total weight of its endpoints
     * @param branch describes the subtree of a child load balancer; null for other endpoints
     */
    public record Endpoint(
            String member,
            InetSocketAddress address,
            int weight,
            @Nullable Branch branch) {}
}
