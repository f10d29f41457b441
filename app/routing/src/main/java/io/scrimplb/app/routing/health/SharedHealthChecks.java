package io.scrimplb.app.routing.health;

import io.scrimplb.app.core.feature.Feature;
import io.scrimplb.app.core.feature.FeatureContext;
import io.scrimplb.app.core.peers.Codec;
import io.scrimplb.app.core.peers.PeerView;
import io.scrimplb.app.core.peers.Peers;
import io.scrimplb.app.core.peers.Topic;
import io.scrimplb.membership.Member;
import io.scrimplb.proxy.check.CheckChange;
import io.scrimplb.proxy.check.HealthChecks;
import io.scrimplb.proxy.endpoint.EndpointKey;
import java.util.List;
import java.util.Set;

/**
 * Divides the endpoints to check among the load balancers of the cluster, and tells the others which ones are unhealthy. The others
 * check these too and believe only what they see themselves. So nothing depends on a message that was lost, or on a load balancer that is
 * gone. Thread-safe; never blocks.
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

    /** The cluster changed. The endpoints of a load balancer that is suspected or gone are divided among the others at once. */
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
     * Follows the shares of the orchestrators: the workers take over from an orchestrator that is none of them, without waiting until
     * the cluster suspects it.
     *
     * @param allOrchestrators ids of the load balancers that are known to run one
     * @param withShare ids of the workers and the master; empty without a master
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
        // The first comparison is cheap. A host with many endpoints causes as many messages when it dies.
        checks.doubt(endpoint ->
                name.endsWith(endpoint.upstream()) && describe(endpoint).equals(name));
    }

    private void changed(CheckChange change) {
        if (!change.healthy() && !change.hinted()) {
            unhealthy.send(others, describe(change.endpoint()));
        }
    }

    /** Names an endpoint in a message. Without its host, which other load balancers may know by another address. */
    private static String describe(EndpointKey endpoint) {
        return endpoint.member() + ":" + endpoint.address().getPort() + " " + endpoint.upstream();
    }
}
