package io.scrimplb.app.routing.health;

import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.peers.Codec;
import io.scrimplb.app.platform.peers.PeerView;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.Topic;
import io.scrimplb.membership.Member;
import io.scrimplb.proxy.check.CheckChange;
import io.scrimplb.proxy.check.HealthChecks;
import io.scrimplb.proxy.endpoint.EndpointKey;
import java.util.List;
import java.util.Set;

/**
 * Distributes health checks across the load balancers of the cluster. Thread-safe and non-blocking.
 *
 * <p>A load balancer that finds an unhealthy endpoint tells its peers. Each peer then checks the endpoint itself, and
 * trusts only its own result. Lost messages or failed load balancers therefore leave no stale results behind.
 */
public final class SharedHealthChecks implements Feature {

    private final HealthChecks checks;
    private volatile List<String> others = List.of();
    private final Peers peers;
    private final Topic<String> unhealthy;
    private String self = "";
    private Set<String> orchestrators = Set.of();
    private Set<String> workers = Set.of();

    public SharedHealthChecks(HealthChecks checks, Peers peers) {
        this.checks = checks;
        this.peers = peers;
        this.unhealthy = peers.topic("unhealthy", Codec.TEXT);
    }

    @Override
    public void open(FeatureContext context) {
        checks.listen(this::changed);
        peers.watch(Runnable::run, this::viewChanged);
        unhealthy.subscribe(Runnable::run, this::received);
    }

    /**
     * Redistributes the health checks among the live load balancers. Peers that are suspected of having failed are left
     * out.
     */
    private synchronized void viewChanged(PeerView view) {
        String own = view.self().id();
        List<String> present = view.otherIds().stream().filter(view::isAlive).toList();
        if (!present.equals(others) || !own.equals(self)) {
            self = own;
            others = present;
            divide();
        }
    }

    /**
     * Redistributes the health checks after the orchestrators change. The active orchestrators also cover the endpoints
     * of the inactive ones.
     *
     * @param allOrchestrators IDs of all load balancers that run an orchestrator
     * @param withShare IDs of the active orchestrators, including the master; empty if there is no master
     */
    public synchronized void follow(Set<String> allOrchestrators, Set<String> withShare) {
        if (!allOrchestrators.equals(orchestrators) || !withShare.equals(workers)) {
            orchestrators = Set.copyOf(allOrchestrators);
            workers = Set.copyOf(withShare);
            divide();
        }
    }

    private void divide() {
        checks.share(new CheckShard(self, others, orchestrators, workers)::includes);
    }

    private void received(Member from, String name) {
        // Recheck the endpoint that the peer reported as unhealthy. The cheap endsWith() test avoids calling describe()
        // for most endpoints, which matters because one failed host can cause many reports.
        checks.suspect(endpoint ->
                name.endsWith(endpoint.upstream()) && describe(endpoint).equals(name));
    }

    private void changed(CheckChange change) {
        if (!change.healthy() && !change.hinted()) {
            unhealthy.send(others, describe(change.endpoint()));
        }
    }

    /**
     * Identifies an endpoint in messages to peers, by member, port and upstream. The IP address is omitted, because
     * different load balancers may reach the same endpoint at different addresses.
     */
    private static String describe(EndpointKey endpoint) {
        return endpoint.member() + ":" + endpoint.address().getPort() + " " + endpoint.upstream();
    }
}
