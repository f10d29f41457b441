package io.scrimplb.membership.jgroups;

import io.scrimplb.membership.transport.MemberAddress;
import io.scrimplb.membership.transport.RemoteMember;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;
import org.jgroups.Address;
import org.jgroups.View;
import org.jspecify.annotations.Nullable;

/**
 * Validates views received from members with join tokens, so that they cannot forge members. Such a view must contain
 * no load balancers, and only members known from the local view or an open connection. Thread-safe.
 */
final class ViewRules {
    /**
     * Maximum number of members with join tokens, so that they cannot fill the cluster and lock out members with the
     * secret. Merging two partitions can overshoot this limit.
     */
    static final int MAX_RESTRICTED = 500;
    /** When a member with a join token sends a view, its view id may be at most this far ahead of the current id. */
    private static final long MAX_RESTRICTED_STEP = 1_000;

    /** How far a member with a join token can raise the id of the view in one merge. */
    static final long MAX_MERGE_STEP = 100_000;

    private final Function<UUID, @Nullable RemoteMember> peers;

    /**
     * Creates the rules.
     *
     * @param peers looks up a connected member by id, returning null if there is no open connection
     */
    ViewRules(Function<UUID, @Nullable RemoteMember> peers) {
        this.peers = peers;
    }

    /**
     * Returns whether a member joined with a join token. Also returns true if the member has no open connection,
     * because its credentials are then unknown.
     */
    boolean restricted(Address member) {
        RemoteMember peer = peer(member);
        return peer == null || peer.restricted();
    }

    /** Returns whether all given members are backends known from the local view or an open connection. */
    boolean plausible(Address @Nullable [] members, @Nullable View own) {
        if (members == null) {
            return true;
        }
        for (Address member : members) {
            if (member == null
                    || MemberAddress.isLoadBalancer(member)
                    || (peer(member) == null && (own == null || !own.containsMember(member)))) {
                return false;
            }
        }
        return true;
    }

    /** Returns the backends in {@code theirs} that are neither in the local view nor connected. */
    List<Address> unproved(View theirs, @Nullable View own) {
        return theirs.getMembers().stream()
                .filter(member -> !MemberAddress.isLoadBalancer(member)
                        && peer(member) == null
                        && (own == null || !own.containsMember(member)))
                .toList();
    }

    /** Returns whether a view id from a member with a join token is close enough to the current id. */
    boolean near(long number, @Nullable View own) {
        return own == null || number <= own.getViewId().getId() + MAX_RESTRICTED_STEP;
    }

    /**
     * Returns whether {@code number} is low enough to accept as the id of a merged view from a member with a join
     * token; see {@link #MAX_MERGE_STEP}.
     */
    boolean withinOneMerge(long number, @Nullable View own) {
        return own == null || number <= own.getViewId().getId() + MAX_MERGE_STEP;
    }

    /**
     * Returns another member's view for use in a merge. If that member has a join token, the view id is capped.
     *
     * <p>View ids can only increase, so without the cap an attacker could block all future views by reporting the
     * maximum id. An honest partition whose id is far ahead can still merge; it just takes several rounds.
     */
    View withBelievableId(Address member, View theirs, View own) {
        long highest = own.getViewId().getId() + MAX_MERGE_STEP;
        return restricted(member) && theirs.getViewId().getId() > highest
                ? new View(theirs.getCreator(), highest, theirs.getMembers())
                : theirs;
    }

    /** Returns whether the member may join. Only the number of members with join tokens is limited here. */
    boolean hasRoom(Address joiner, @Nullable View own) {
        if (own == null || !restricted(joiner)) {
            return true;
        }
        int count = 0;
        for (Address member : own.getMembersRaw()) {
            RemoteMember peer = peer(member);
            count += peer != null && peer.restricted() ? 1 : 0;
        }
        return count < MAX_RESTRICTED;
    }

    private @Nullable RemoteMember peer(Address member) {
        return member instanceof org.jgroups.util.UUID id ? peers.apply(MemberAddress.uuid(id)) : null;
    }
}
