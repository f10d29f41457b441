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
 * Validates views sent by members that joined with a token, to keep out forged members. Such a view may list only
 * backends that are already in our view or connected to us. Thread-safe.
 */
final class ViewRules {
    /**
     * Maximum number of members that joined with a token. The limit keeps room in the cluster for members that have the
     * cluster secret. Merging two partitions can overshoot the limit.
     */
    static final int MAX_RESTRICTED = 500;
    /**
     * Maximum amount by which a received view id may exceed our own. The limit applies to senders that joined with a
     * token.
     */
    private static final long MAX_RESTRICTED_STEP = 1_000;

    /** Maximum increase of the view id in one merge. The limit applies to members that joined with a token. */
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

    /**
     * Returns whether every given member is a known backend. A backend is known if it is in our view or connected to
     * us.
     */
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

    /** Returns whether the view id {@code number} exceeds our own view id by at most {@code MAX_RESTRICTED_STEP}. */
    boolean near(long number, @Nullable View own) {
        return own == null || number <= own.getViewId().getId() + MAX_RESTRICTED_STEP;
    }

    /** Returns whether the view id {@code number} exceeds our own view id by at most {@link #MAX_MERGE_STEP}. */
    boolean withinOneMerge(long number, @Nullable View own) {
        return own == null || number <= own.getViewId().getId() + MAX_MERGE_STEP;
    }

    /**
     * Returns a member's view for use in a merge, capping its id if the member joined with a token.
     *
     * <p>View ids must increase, so an attacker could block all future views by reporting the maximum id. The cap only
     * slows down legitimate merges.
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
