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
 * Merges the views found by {@link PartitionMerger}. This class overrides three steps of JGroups' merge: choosing the
 * leader, choosing the new view ID, and distributing the merged view.
 */
final class MergeSteps extends Merger {
    private final ViewRules rules;
    private final LongSupplier highestId;

    /**
     * The ID of the last merge in which this member answered on behalf of other members. Those members rely on this
     * member to forward the merged view.
     */
    private volatile @Nullable MergeId answeredForOthers;

    /**
     * Creates the merger.
     *
     * @param highestId supplies the highest id of any view that this member has created or seen, even if it was not
     *     installed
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
     * Chooses the member that leads a merge, preferring a load balancer.
     *
     * <p>JGroups sometimes chooses a backend. That can make the merge fail, because load balancers reject a leader that
     * has only a join token.
     */
    @Override
    protected @Nullable Address determineMergeLeader(Map<Address, View> views) {
        Address chosen = super.determineMergeLeader(views);
        if (chosen != null && MemberAddress.isLoadBalancer(chosen)) {
            return chosen;
        }
        // Prefer a load balancer as the leader. JGroups requires the leader to be the coordinator of one of the
        // partitions being merged.
        return views.values().stream()
                .map(View::getCreator)
                .filter(creator -> views.containsKey(creator) && MemberAddress.isLoadBalancer(creator))
                .min(Comparator.naturalOrder())
                .orElse(chosen);
    }

    /**
     * Sends our member list to the leader after a network split heals. We add one to the list's version number (view
     * ID). This leaves a number free in case a member joins or leaves during the merge.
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
     * Distributes the new member list after a network split heals. Normally, one coordinator on each side of the split
     * passes the list on. If we do not fully trust a coordinator, we send the list directly to everyone on its side.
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

    /**
     * Adopts the new member list after a network split heals. Unlike in standard JGroups, ordinary members do not
     * forward the list. This spares every backend from connecting to all the others.
     */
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
