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
        // Each partition has its own membership view, and JGroups cancels the merge unless the leader created one of
        // those views. Look for a load balancer that did.
        return views.values().stream()
                .map(View::getCreator)
                .filter(creator -> views.containsKey(creator) && MemberAddress.isLoadBalancer(creator))
                .min(Comparator.naturalOrder())
                .orElse(chosen);
    }

    /**
     * Reports this member's view to the merge leader, with an ID one higher than any that this member has seen.
     *
     * <p>The leader gives the merged view an ID above all those reported. If a member joins or leaves in the meantime,
     * this partition creates a view of its own with its next ID. Reporting that ID in advance keeps the two views from
     * having the same ID.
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
     * Distributes the merged membership view. It is sent to each partition's coordinator, which normally forwards it
     * within the partition. However, members do not accept views from a coordinator that has only a join token, so in
     * such a partition the view is sent to every member.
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
     * Installs the merged view, and forwards it only if this member answered the merge leader on behalf of other
     * members. Stock JGroups always forwards it, since only coordinators receive it. Here ordinary backends may receive
     * it too, and if each forwarded it, they would all open connections to one another.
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
