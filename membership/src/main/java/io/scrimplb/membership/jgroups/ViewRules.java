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
 * Validates cluster views (membership lists) received from members that joined with a token. These senders are not
 * fully trusted, and could list members that do not exist. Their views may therefore contain only backends that are
 * already in our own view or connected to us. Thread-safe.
 */
final class ViewRules {
    /**
     * At most 500 members may join with tokens, leaving room for members with the cluster secret. Merging a split
     * cluster can still exceed this limit.
     */
    static final int MAX_RESTRICTED = 500;
    /**
     * The view id normally grows by one with each membership change. A member with only a join token is not fully
     * trusted, and may advance the id by at most 1,000.
     */
    private static final long MAX_RESTRICTED_STEP = 1_000;

    /**
     * The largest jump in the member list's version number (view id) that an untrusted member may cause when clusters
     * merge. An attacker could otherwise jump to the highest possible number and block all further membership changes.
     */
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
     * Returns whether a member has only the limited rights of a join token. To be safe, this is assumed for members
     * with no open connection.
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

    /**
     * Returns whether a received view id is plausible. It is implausible if it is more than {@code MAX_RESTRICTED_STEP}
     * ahead of our own view id. Any id is accepted if we have no view yet.
     */
    boolean near(long number, @Nullable View own) {
        return own == null || number <= own.getViewId().getId() + MAX_RESTRICTED_STEP;
    }

    /** Returns whether the view id {@code number} exceeds our own view id by at most {@link #MAX_MERGE_STEP}. */
    boolean withinOneMerge(long number, @Nullable View own) {
        return own == null || number <= own.getViewId().getId() + MAX_MERGE_STEP;
    }

    /**
     * Caps the version number of a member list that comes from an untrusted member. The number must grow with every
     * change, so a forged maximum value could freeze the cluster's membership.
     */
    View withBelievableId(Address member, View theirs, View own) {
        long highest = own.getViewId().getId() + MAX_MERGE_STEP;
        return restricted(member) && theirs.getViewId().getId() > highest
                ? new View(theirs.getCreator(), highest, theirs.getMembers())
                : theirs;
    }

    /** Returns false if the joiner uses a join token and the cluster already has the maximum number of such members. */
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
