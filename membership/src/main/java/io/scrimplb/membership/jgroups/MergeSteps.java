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
 * Merges the views found by {@link PartitionMerger}. It differs from JGroups' merger in how the merge leader and the
 * new view id are chosen, and in how the merged view is distributed.
 */
final class MergeSteps extends Merger {
    private final ViewRules rules;
    private final LongSupplier highestId;

    /**
     * The last merge in which this member represented a partition of several members. It must forward the resulting
     * view to them.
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
     * <p>JGroups' own choice can be a backend, for example when two load balancers each regard the other as
     * coordinator. If that backend has a join token, the load balancers reject it as leader and the merge fails.
     */
    @Override
    protected @Nullable Address determineMergeLeader(Map<Address, View> views) {
        Address chosen = super.determineMergeLeader(views);
        if (chosen != null && MemberAddress.isLoadBalancer(chosen)) {
            return chosen;
        }
        // The leader must have created one of the views, or JGroups cancels the merge.
        return views.values().stream()
                .map(View::getCreator)
                .filter(creator -> views.containsKey(creator) && MemberAddress.isLoadBalancer(creator))
                .min(Comparator.naturalOrder())
                .orElse(chosen);
    }

    /**
     * Answers the merge leader, overstating this member's highest view id by one.
     *
     * <p>This keeps the merged view from taking the next id, which a concurrent join or leave may be about to use.
     * Given two views with the same id, each member would keep whichever arrived first, and the members would disagree.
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
     * Sends the merged view to each partition's coordinator, which normally forwards it to its members.
     *
     * <p>A coordinator that joined with a token is not trusted to introduce load balancers, so its members would reject
     * the forwarded view. They get their own copy instead.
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
