package io.scrimplb.membership.jgroups;

import io.scrimplb.membership.transport.MemberAddress;
import java.util.Comparator;
import java.util.Map;
import org.jgroups.Address;
import org.jgroups.View;
import org.jgroups.protocols.pbcast.GMS;
import org.jgroups.protocols.pbcast.Merger;
import org.jgroups.util.Digest;
import org.jgroups.util.MergeId;
import org.jspecify.annotations.Nullable;

/**
 * How JGroups merges the views that {@link PartitionMerger} has found. Two steps differ, so that every merge can end in
 * one view: who leads it, and which id the merged view gets.
 */
final class MergeSteps extends Merger {
    MergeSteps(GMS views) {
        super(views);
    }

    /**
     * A load balancer, if one coordinates anybody. JGroups chooses a backend when each load balancer takes another one
     * for the coordinator, and no load balancer follows a backend with a join token.
     */
    @Override
    protected @Nullable Address determineMergeLeader(Map<Address, View> views) {
        Address chosen = super.determineMergeLeader(views);
        if (chosen != null && MemberAddress.isLoadBalancer(chosen)) {
            return chosen;
        }
        // JGroups cancels a merge whose leader created none of the views.
        return views.values().stream()
                .map(View::getCreator)
                .filter(creator -> views.containsKey(creator) && MemberAddress.isLoadBalancer(creator))
                .min(Comparator.naturalOrder())
                .orElse(chosen);
    }

    /**
     * Counts one view more. A merge stops further changes, but not the one that the coordinator is making. Its view
     * would get the id of the merged view, and each member would keep whichever of the two came first.
     */
    @Override
    protected void sendMergeResponse(Address leader, View view, Digest digest, MergeId merge) {
        View next = new View(view.getCreator(), view.getViewId().getId() + 1, view.getMembers());
        super.sendMergeResponse(leader, next, digest, merge);
    }
}
