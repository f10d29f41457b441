package io.scrimplb.app.health;

import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MembershipEvents;
import io.scrimplb.membership.Notes;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.check.CheckChange;
import io.scrimplb.proxy.check.HealthChecks;
import io.scrimplb.proxy.endpoint.EndpointKey;
import java.util.List;
import java.util.Set;

/**
 * Divides the endpoints to check among the load balancers of the cluster, and tells the others which ones are unhealthy. The others
 * check these too and believe only what they see themselves. So nothing depends on a note that was lost, or on a load balancer that is
 * gone. Thread-safe; never blocks.
 */
public final class SharedHealthChecks implements MembershipEvents {
    private static final String TOPIC = "unhealthy";

    private final HealthChecks checks;
    private volatile List<String> others = List.of();
    private volatile Notes notes = Notes.NONE;
    private String self = "";
    private Set<String> orchestrators = Set.of();
    private Set<String> workers = Set.of();

    public SharedHealthChecks(HealthChecks checks) {
        this.checks = checks;
        checks.listen(this::changed);
    }

    /** Sets how to reach the other load balancers. */
    public void connect(Notes by) {
        notes = by;
    }

    /** The cluster changed. The endpoints of a load balancer that is suspected or gone are divided among the others at once. */
    @Override
    public synchronized void viewChanged(ClusterView view) {
        String own = view.self().id();
        List<String> present = view.members().stream()
                .filter(member -> member.role() == Role.LOAD_BALANCER)
                .map(Member::id)
                .filter(id -> !id.equals(own) && !view.suspected().contains(id))
                .toList();
        if (!present.equals(others) || !own.equals(self)) {
            self = own;
            others = present;
            divide();
        }
    }

    /**
     * Follows the shares of an orchestrator's master: the workers take over from an orchestrator that is none of them, without waiting until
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
        checks.share(new CheckShare(self, others, orchestrators, workers)::includes);
    }

    /** A note from another load balancer. Ignores other topics. */
    @Override
    public void noted(Member from, String topic, String content) {
        if (topic.equals(TOPIC)) {
            // The first comparison is cheap. A host with many endpoints causes as many notes when it dies.
            checks.doubt(endpoint ->
                    content.endsWith(endpoint.upstream()) && describe(endpoint).equals(content));
        }
    }

    private void changed(CheckChange change) {
        if (!change.healthy() && !change.hinted()) {
            String content = describe(change.endpoint());
            others.forEach(id -> notes.tell(id, TOPIC, content));
        }
    }

    /** Names an endpoint in a note. Without its host, which other load balancers may know by another address. */
    private static String describe(EndpointKey endpoint) {
        return endpoint.member() + ":" + endpoint.address().getPort() + " " + endpoint.upstream();
    }
}
