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
        // Choose the leader from among the creators of the views. With any other leader, JGroups cancels the merge.
        return views.values().stream()
                .map(View::getCreator)
                .filter(creator -> views.containsKey(creator) && MemberAddress.isLoadBalancer(creator))
                .min(Comparator.naturalOrder())
                .orElse(chosen);
    }

    /**
     * Answers the merge leader with a view ID that is deliberately one too high.
     *
     * <p>A member may join or leave during the merge, which creates a view with the next ID. The merged view must skip
     * that ID, or two different views could share it.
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
     * Sends the merged view to each partition's coordinator, which forwards it within the partition.
     *
     * <p>A coordinator that uses a join token is not trusted to forward views. The members of its partition get the
     * view directly.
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
     * Installs the merged view. The view is forwarded only if this member represented other members in the merge. In
     * stock JGroups, every receiver forwards the view, which would open connections between all backends.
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
