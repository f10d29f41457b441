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
 * An upstream of this load balancer, with what its parents in a tree have to know about it.
 *
 * @param port where its clients reach it here
 * @param askedPort the port that it asked for; null if it takes the default of each load balancer
 * @param routes path prefixes by host, as far as it has got them at that port. Empty for TCP and UDP
 * @param onOtherPorts whether some members ask for another port
 * @param tenant what the token of a tenant that serves it allows; null if only the operator's machines do
 * @param versions those that serve here first. Without versions that were rolled back here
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
     * @param text empty for endpoints without a version
     * @param compatibleWith the ranges that all its endpoints name
     * @param settings for the parents, a JSON object; null for none
     * @param endpoints empty if the load balancer answers itself
     */
    public record Version(
            String text,
            List<String> compatibleWith,
            @Nullable String settings,
            List<Endpoint> endpoints) {}

    /**
     * @param member its name in the spec
     * @param weight of a child, the sum of those behind it
     * @param branch what is behind it if it is a child; else null
     */
    public record Endpoint(
            String member,
            InetSocketAddress address,
            int weight,
            @Nullable Branch branch) {}
}
