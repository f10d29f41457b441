package io.scrimplb.app.routing.planner;

import io.scrimplb.app.model.application.ApplicationProtocol;
import io.scrimplb.app.model.application.Branch;
import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.model.application.SettingsLayer;
import io.scrimplb.proxy.spec.CacheSpec;
import io.scrimplb.proxy.spec.RespondSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Describes an upstream for announcement to parent load balancers.
 *
 * @param port the port on which this load balancer listens for the application
 * @param askedPort the listen port that the application requested, or null for the default
 * @param routes maps each host to its path prefixes; empty for TCP and UDP
 * @param limited whether a source that is limited to domains or ports serves the application
 * @param origin the time of the definition and override, for the parents' order and guards
 * @param accessHash see {@link Branch#accessHash}
 * @param versions the active versions, followed by the standby versions. Rolled-back versions are omitted
 */
public record ExportedUpstream(
        UpstreamSpec upstream,
        ApplicationProtocol protocol,
        int port,
        @Nullable Integer askedPort,
        Map<String, Set<String>> routes,
        boolean limited,
        Origin origin,
        String accessHash,
        Branch.Access access,
        List<Version> versions) {
    /** Returns a branch with this application's rights and protection. */
    public Branch toBranch(List<String> path, int endpoints, int weight, Branch.State state) {
        return new Branch(path, endpoints, weight, state, limited, accessHash, Optional.of(access));
    }

    public String name() {
        return upstream.name();
    }

    /** Returns whether the application is down, so that only the cache of this load balancer or of a child can answer. */
    public boolean hasOnlyLastCopies() {
        return hasOnlyOwnLastCopies(upstream)
                || (!upstream.endpoints().isEmpty()
                        && upstream.endpoints().stream()
                                .allMatch(endpoint -> endpoint.child().isPresent()
                                        && endpoint.name().equals(Branch.DOWN)));
    }

    static boolean hasOnlyOwnLastCopies(UpstreamSpec upstream) {
        return upstream.endpoints().isEmpty()
                && CacheSpec.isOn(upstream.filters())
                && upstream.filters().stream().noneMatch(RespondSpec.class::isInstance);
    }

    /**
     * @param text the version string; empty for endpoints without a version
     * @param compatibleWith the version ranges that all endpoints of this version are compatible with
     * @param settings the settings to send to the parents
     * @param endpoints empty if the load balancer generates the responses itself, or has only cached ones
     */
    public record Version(String text, List<String> compatibleWith, SettingsLayer settings, List<Endpoint> endpoints) {}

    /**
     * An endpoint, which may itself be a child load balancer.
     *
     * @param member the unique name of the endpoint's cluster member
     * @param weight the weight. A child has the combined weight of its endpoints
     * @param branch the child's subtree, or null for an ordinary endpoint
     */
    public record Endpoint(
            String member,
            InetSocketAddress address,
            int weight,
            @Nullable Branch branch) {}
}
