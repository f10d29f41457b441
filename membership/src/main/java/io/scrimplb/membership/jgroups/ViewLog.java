package io.scrimplb.membership.jgroups;

import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Role;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs what a new view means for this member. Not thread-safe. */
final class ViewLog {
    private static final Logger log = LoggerFactory.getLogger(ViewLog.class);

    private final String clusterName;
    private final Role role;
    private boolean hasLoadBalancer;
    private boolean sawCluster;

    ViewLog(String clusterName, Role role) {
        this.clusterName = clusterName;
        this.role = role;
    }

    void changed(ClusterView view) {
        boolean has = view.members().stream().anyMatch(m -> m.role() == Role.LOAD_BALANCER);
        String size = view.alone() ? "alone" : view.members().size() + " members";
        if (!sawCluster) {
            sawCluster = true;
            log.info(
                    "{} the cluster '{}' as {}, {}",
                    view.alone() ? "founded" : "joined",
                    clusterName,
                    AddressText.of(view.self().address()),
                    size);
        } else if (role == Role.BACKEND && has != hasLoadBalancer) {
            if (has) {
                log.info("reconnected to a load balancer in the cluster '{}', {}", clusterName, size);
            } else {
                log.warn("no load balancer is left in the cluster '{}'; searching for one", clusterName);
            }
        }
        hasLoadBalancer = has;
    }
}
