package io.scrimplb.membership.jgroups;

import io.scrimplb.membership.transport.MemberAddress;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jgroups.Address;
import org.jgroups.View;
import org.jgroups.protocols.pbcast.GMS;
import org.jgroups.protocols.pbcast.MergeData;
import org.jgroups.protocols.pbcast.Merger;
import org.jgroups.util.Digest;
import org.jgroups.util.MergeId;
import org.jspecify.annotations.Nullable;

/**
 * How JGroups merges the views that {@link PartitionMerger} has found. It differs in who leads a merge, which id the
 * merged view gets, and who passes that view on.
 */
final class MergeSteps extends Merger {
    private final ViewRules rules;
    private final LongSupplier highestId;

    /** The last merge in which this member answered for others, which then wait for the merged view from it. */
    private volatile @Nullable MergeId answeredForOthers;

    /**
     * @param highestId of all views that this member has made or seen, also those that it did not install
     */
    MergeSteps(GMS views, ViewRules rules, LongSupplier highestId) {
        super(views);
        this.rules = rules;
        this.highestId = highestId;
    }

    @Override
    public void handleMergeResponse(MergeData answer, MergeId merge) {
        View theirs = answer.getView();
        View own = gms.view();
        Address sender = answer.getSender();
        super.handleMergeResponse(
                theirs == null || own == null
                        ? answer
                        : new MergeData(sender, rules.withBelievableId(sender, theirs, own), answer.getDigest()),
                merge);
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
     * Reports the next view id. A merge stops further changes, but not the one that the coordinator is making. Its view
     * would get the id of the merged view, and each member would keep whichever of the two came first.
     */
    @Override
    protected void sendMergeResponse(Address leader, View view, Digest digest, MergeId merge) {
        if (view.size() > 1) {
            answeredForOthers = merge;
        }
        View next = new View(view.getCreator(), highestId.getAsLong() + 1, view.getMembers());
        super.sendMergeResponse(leader, next, digest, merge);
    }

    /**
     * Also sends the view to the followers of members with join tokens. They refuse a view with a load balancer from
     * such a member.
     */
    @Override
    protected void sendMergeView(Collection<Address> coordinators, MergeData merged, MergeId merge) {
        Set<Address> receivers = new LinkedHashSet<>();
        Set<Address> served = new HashSet<>();
        for (MergeData answer : List.copyOf(merge_rsps.getResults().values())) {
            Address sender = answer.getSender();
            boolean believed = sender.equals(gms.getAddress()) || !rules.restricted(sender);
            if (answer.getView() != null) {
                (believed ? served : receivers).addAll(answer.getView().getMembers());
            }
        }
        receivers.removeAll(served);
        receivers.addAll(coordinators);
        super.sendMergeView(receivers, merged, merge);
    }

    /** JGroups has every receiver pass the view on to all members, which would connect each backend with each. */
    @Override
    public void handleMergeView(MergeData merged, MergeId merge) {
        if (merge.equals(answeredForOthers) || !matchMergeId(merge)) {
            super.handleMergeView(merged, merge);
            return;
        }
        try {
            gms.getImpl().handleViewChange(merged.getView(), merged.getDigest());
        } finally {
            cancelMerge(merge);
        }
    }
}
