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
 * JGroups' membership protocol with limits. Refuses views that this member could never replace or that would damage
 * JGroups' state. The id of a view only grows, so a view with the highest possible id would be the last one. A view
 * with a duplicate or missing member leaves some protocols changed and others not. Every member in a view costs memory
 * and connections. A digest (which messages of whom were received) decides which messages count as old, so it may not
 * contradict what this member knows.
 */
final class BoundedViews extends GMS {
    /** Most members of a cluster. */
    static final int MAX_MEMBERS = 2_000;
    /** How far the id of a view may be above that of the current one. Partitions count separately. */
    static final long MAX_STEP = 1_000_000;
    /** Highest id of a first view. Far above what real changes reach, and far below the highest possible id. */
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
                // Uses the address that the connection proved, because this one is sent to all members.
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
                // Without an id, JGroups would take it for the current merge.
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
                // JGroups has more types, for diagnostics and state transfer. Nobody here sends them.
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
        // A merged view also comes from the own coordinator, which passes it on.
        return possible(next, whole || (!restricted && next instanceof MergeView && merger.isMergeInProgress()))
                && (!restricted || rules.plausible(next.getMembersRaw(), view))
                && known(read.val2(), next);
    }

    /** Whether a member with a join token may raise the id of the view that far. */
    private boolean isWithinReach(GmsHeader header, long id) {
        return switch (header.getType()) {
            case GmsHeader.VIEW -> rules.near(id, view);
            case GmsHeader.INSTALL_MERGE_VIEW -> rules.withinOneMerge(id, view);
            // MergeSteps lowers the id of an answer.
            case GmsHeader.MERGE_RSP -> true;
            default -> false;
        };
    }

    private boolean carriesDigest(Message message) {
        Tuple<View, Digest> read = readViewAndDigest(message.getArray(), message.getOffset(), message.getLength());
        if (read == null || read.val2() == null || read.val1() != null) {
            return false;
        }
        // A member may only report about itself.
        return read.val2().capacity() == 1
                && message.getSrc().equals(read.val2().getMembersRaw()[0])
                && consistent(read.val2());
    }

    /**
     * @param merges whether the view comes from another partition, which may have counted separately for a long time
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

    /** Whether a digest is complete, and does not exceed what is known of the members of the current view. */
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
            // It has fewer numbers than members.
            return false;
        }
        return true;
    }
}
