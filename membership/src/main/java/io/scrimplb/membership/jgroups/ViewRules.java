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
     * Once this many members have joined with a token, no more are admitted that way. This leaves room for members that
     * have the cluster secret. The number can still be exceeded when two parts of a split cluster merge, since each
     * part admits members independently.
     */
    static final int MAX_RESTRICTED = 500;
    /**
     * Maximum amount by which a view id may exceed our own, if the sender joined with a token and is therefore not
     * fully trusted.
     */
    private static final long MAX_RESTRICTED_STEP = 1_000;

    /**
     * Maximum amount by which a member that joined with a token can raise the view id when cluster partitions merge.
     * View ids must keep increasing, so without a limit such a member could block all future views by reporting the
     * highest possible id.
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
     * Returns whether a member is subject to the restrictions on members that joined with a token. If the member has no
     * open connection, its credentials are unknown, so it is treated as restricted to be safe.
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
     * Returns a member's view for use in a merge, capping its id if the member joined with a token.
     *
     * <p>View ids must increase, so without the cap an attacker could block all future views by reporting the maximum
     * id. If an honest member's id really is above the cap, merging takes longer but still succeeds.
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
