package io.scrimplb.membership.jgroups;

import io.scrimplb.membership.transport.MemberAddress;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;
import org.jgroups.Address;
import org.jgroups.MergeView;
import org.jgroups.Message;
import org.jgroups.View;
import org.jgroups.ViewId;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.pbcast.DeltaView;
import org.jgroups.protocols.pbcast.GMS;
import org.jgroups.protocols.pbcast.GMS.GmsHeader;
import org.jgroups.protocols.pbcast.JoinRsp;
import org.jgroups.util.Digest;
import org.jgroups.util.Tuple;
import org.jspecify.annotations.Nullable;

/**
 * JGroups' membership protocol, hardened against malicious views. A view is rejected if:
 *
 * <ul>
 * <li>Its id is too high. Ids must increase, so a huge id could block all later views.
 * <li>It has a duplicate or missing member, which would leave JGroups' state inconsistent.
 * <li>It has too many members. Each member costs memory and connections.
 * <li>Its digest (the members' message sequence numbers) contradicts the local state.
 * </ul>
 */
final class BoundedViews extends GMS {
    /** Maximum number of members in a cluster. */
    static final int MAX_MEMBERS = 2_000;
    /**
     * The largest accepted increase from one view id to the next. Ids normally grow by one. When a network partition
     * heals, however, the other side may have gone through many views that we never saw.
     */
    static final long MAX_STEP = 1_000_000;
    /**
     * The highest view id that we accept when first joining a cluster. Each membership change needs a higher id. By
     * forging an id near {@code Long.MAX_VALUE}, an attacker could therefore block all further changes.
     */
    private static final long MAX_FIRST = 1L << 48;

    private final LongAdder refused = new LongAdder();

    private final ViewRules rules;

    BoundedViews(ViewRules rules) {
        this.rules = rules;
        setId(ClassConfigurator.getProtocolId(GMS.class));
    }

    @Override
    public void init() throws Exception {
        super.init();
        merger = new MergeSteps(this, rules, this::highestId);
    }

    private long highestId() {
        lock.lock();
        try {
            return ltime;
        } finally {
            lock.unlock();
        }
    }

    long refusedMessages() {
        return refused.sum();
    }

    @Override
    protected @Nullable Object handle(GmsHeader header, Message message) {
        if (!acceptable(header, message)) {
            refused.increment();
            return null;
        }
        return super.handle(header, message);
    }

    private boolean acceptable(GmsHeader header, Message message) {
        switch (header.getType()) {
            case GmsHeader.JOIN_REQ, GmsHeader.LEAVE_REQ:
                // The header names the member that wants to join or leave, and that address is passed on to all
                // members. The sender could have forged it, so overwrite it with the sender's authenticated address.
                header.mbr(message.getSrc());
                View now = view;
                return header.getType() == GmsHeader.LEAVE_REQ
                        || now == null
                        || (now.size() < MAX_MEMBERS && rules.hasRoom(message.getSrc(), now));
            case GmsHeader.JOIN_RSP:
                return message.hasArray() && joins(message);
            case GmsHeader.VIEW:
                return message.hasArray() && carriesView(header, message);
            case GmsHeader.INSTALL_MERGE_VIEW, GmsHeader.MERGE_RSP:
                // Require a merge id. If it were missing, JGroups would apply the message to any merge in progress.
                return header.getMergeId() != null
                        && (message.getLength() == 0
                                ? header.isMergeRejected()
                                : message.hasArray() && carriesView(header, message));
            case GmsHeader.MERGE_REQ, GmsHeader.CANCEL_MERGE, GmsHeader.GET_DIGEST_REQ:
                return header.getMergeId() != null;
            case GmsHeader.GET_DIGEST_RSP:
                return message.hasArray() && carriesDigest(message);
            case GmsHeader.LEAVE_RSP, GmsHeader.VIEW_ACK, GmsHeader.GET_CURRENT_VIEW:
                return true;
            default:
                // Reject all other message types, such as diagnostics and state transfer. Our members never send them.
                return false;
        }
    }

    private boolean joins(Message message) {
        JoinRsp answer = readJoinRsp(message.getArray(), message.getOffset(), message.getLength());
        if (answer == null) {
            return false;
        }
        View next = answer.getView();
        return (answer.getFailReason() != null && next == null)
                || (next != null && possible(next, false) && known(answer.getDigest(), next));
    }

    private boolean carriesView(GmsHeader header, Message message) {
        Tuple<View, Digest> read = readViewAndDigest(message.getArray(), message.getOffset(), message.getLength());
        if (read == null || read.val1() == null) {
            return false;
        }
        View next = read.val1();
        boolean whole = header.getType() != GmsHeader.VIEW;
        boolean restricted = !message.getSrc().equals(local_addr) && rules.restricted(message.getSrc());
        if (restricted && !isWithinReach(header, next.getViewId().getId())) {
            return false;
        }
        if (next instanceof DeltaView delta) {
            return !whole
                    && (!restricted || rules.plausible(delta.getNewMembers(), view))
                    && read.val2() == null
                    && numbered(next.getViewId())
                    && distinct(delta.getNewMembers())
                    && distinct(delta.getLeftMembers());
        }
        // An ordinary VIEW message may normally raise the view id by at most MAX_STEP. During a merge, allow a larger
        // jump, because coordinators use VIEW messages to forward the merged view.
        return possible(next, whole || (!restricted && next instanceof MergeView && merger.isMergeInProgress()))
                && (!restricted || rules.plausible(next.getMembersRaw(), view))
                && known(read.val2(), next);
    }

    /**
     * Returns whether a view id is close enough to the current one to be believable. Ids must always increase, so
     * accepting a huge forged id could block all future membership changes.
     */
    private boolean isWithinReach(GmsHeader header, long id) {
        return switch (header.getType()) {
            case GmsHeader.VIEW -> rules.near(id, view);
            case GmsHeader.INSTALL_MERGE_VIEW -> rules.withinOneMerge(id, view);
            // No check is needed here, because MergeSteps applies its own limit to the view id.
            case GmsHeader.MERGE_RSP -> true;
            default -> false;
        };
    }

    private boolean carriesDigest(Message message) {
        Tuple<View, Digest> read = readViewAndDigest(message.getArray(), message.getOffset(), message.getLength());
        if (read == null || read.val2() == null || read.val1() != null) {
            return false;
        }
        // Accept the digest only if its single entry describes the sender. A member must not report on behalf of
        // others.
        return read.val2().capacity() == 1
                && message.getSrc().equals(read.val2().getMembersRaw()[0])
                && consistent(read.val2());
    }

    /**
     * Returns whether a view has an acceptable id and a valid member list.
     *
     * @param merges whether the view comes from another partition. If so, its id may be far from ours
     */
    private boolean possible(View next, boolean merges) {
        Address[] members = next.getMembersRaw();
        return (merges
                        ? next.getViewId().getCreator() != null
                                && next.getViewId().getId() <= MAX_FIRST
                        : numbered(next.getViewId()))
                && members != null
                && members.length > 0
                && distinct(members);
    }

    private boolean numbered(ViewId next) {
        View now = view;
        long greatest = now == null ? MAX_FIRST : now.getViewId().getId() + MAX_STEP;
        return next.getCreator() != null && next.getId() >= 0 && next.getId() <= greatest;
    }

    private static boolean distinct(Address @Nullable [] members) {
        if (members == null) {
            return true;
        }
        if (members.length > MAX_MEMBERS) {
            return false;
        }
        Set<Address> seen = new HashSet<>();
        for (Address member : members) {
            if (member == null || MemberAddress.decode(member).isEmpty() || !seen.add(member)) {
                return false;
            }
        }
        return true;
    }

    private boolean known(@Nullable Digest digest, View next) {
        if (digest == null) {
            return true;
        }
        if (digest.getMembersRaw() == null
                || digest.capacity() > next.size()
                || !new HashSet<>(next.getMembers()).containsAll(List.of(digest.getMembersRaw()))) {
            return false;
        }
        return consistent(digest);
    }

    /**
     * Returns whether the digest has plausible sequence numbers for all its members. A number far beyond what we have
     * received is implausible.
     */
    private boolean consistent(Digest digest) {
        Digest mine = view == null ? null : getDigest();
        try {
            for (Digest.Entry entry : digest) {
                long[] heard = mine == null ? null : mine.get(entry.member());
                if (entry.hd() < 0
                        || entry.hr() < entry.hd()
                        || entry.hr() > MAX_FIRST
                        || heard != null && entry.hd() > heard[1] + BoundedTable.WINDOW) {
                    return false;
                }
            }
        } catch (ArrayIndexOutOfBoundsException e) {
            // The digest has fewer sequence numbers than members.
            return false;
        }
        return true;
    }
}
