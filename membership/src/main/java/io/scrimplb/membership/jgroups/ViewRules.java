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
 * Decides which views of members with join tokens to believe. Such a view may not contain load balancers, or members
 * that this one does not know itself from its own view or an open connection. So nobody can invent members.
 * Thread-safe.
 */
final class ViewRules {
    /** Members with join tokens in one cluster. Leaves room for members with the secret. One merge may exceed it. */
    static final int MAX_RESTRICTED = 500;
    /** How far the id of such a view may be above that of the current one. */
    private static final long MAX_RESTRICTED_STEP = 1_000;

    /** How far a member with a join token can raise the id of the view in one merge. */
    static final long MAX_MERGE_STEP = 100_000;

    private final Function<UUID, @Nullable RemoteMember> peers;

    /**
     * @param peers the member with an id if there is an open connection with it, else null
     */
    ViewRules(Function<UUID, @Nullable RemoteMember> peers) {
        this.peers = peers;
    }

    /** Whether a member joined with a join token. Also true for a member without an open connection. */
    boolean restricted(Address member) {
        RemoteMember peer = peer(member);
        return peer == null || peer.restricted();
    }

    /** Whether this member knows all of the named members itself, and none is a load balancer. */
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

    /** Backends in a view that this member does not know itself. */
    List<Address> unproved(View theirs, @Nullable View own) {
        return theirs.getMembers().stream()
                .filter(member -> !MemberAddress.isLoadBalancer(member)
                        && peer(member) == null
                        && (own == null || !own.containsMember(member)))
                .toList();
    }

    /** Whether the id of such a view is plausible. */
    boolean near(long number, @Nullable View own) {
        return own == null || number <= own.getViewId().getId() + MAX_RESTRICTED_STEP;
    }

    /** Whether a member with a join token may give this id to a merged view: see {@link #MAX_MERGE_STEP}. */
    boolean withinOneMerge(long number, @Nullable View own) {
        return own == null || number <= own.getViewId().getId() + MAX_MERGE_STEP;
    }

    /**
     * A member's view as it counts in a merge. Ids only grow, so a member with a join token could use up all of them at
     * once. Its view is not refused, because an honest partition may be far ahead: that takes several merges then.
     */
    View withBelievableId(Address member, View theirs, View own) {
        long highest = own.getViewId().getId() + MAX_MERGE_STEP;
        return restricted(member) && theirs.getViewId().getId() > highest
                ? new View(theirs.getCreator(), highest, theirs.getMembers())
                : theirs;
    }

    /** Whether one more member may join. Only members with join tokens are limited. */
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
