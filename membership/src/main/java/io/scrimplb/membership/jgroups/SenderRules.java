package io.scrimplb.membership.jgroups;

import io.scrimplb.membership.Role;
import io.scrimplb.membership.transport.MemberAddress;
import io.scrimplb.membership.transport.NettyTransport;
import io.scrimplb.membership.transport.RemoteMember;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jgroups.Address;
import org.jgroups.Message;
import org.jgroups.View;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.PingHeader;
import org.jgroups.protocols.TCPPING;
import org.jgroups.protocols.pbcast.GMS;
import org.jgroups.protocols.pbcast.GMS.GmsHeader;
import org.jspecify.annotations.Nullable;

/**
 * Decides which JGroups membership messages to accept, based on the sender's authenticated identity. Thread-safe.
 *
 * <p>No member may join or leave on behalf of another. Members that have only a join token are trusted less than those
 * that know the cluster secret. They may not introduce other members, and may act as coordinator only while the cluster
 * has no load balancer.
 *
 * <p>JGroups retransmits a rejected message, so the message can still be accepted after the membership has changed.
 */
final class SenderRules implements NettyTransport.Gate {
    private static final short DISCOVERY_ID = ClassConfigurator.getProtocolId(TCPPING.class);
    private static final short GMS_ID = ClassConfigurator.getProtocolId(GMS.class);

    private final Role own;
    private final Predicate<Address> suspected;
    private final Consumer<RemoteMember> whenConnected;
    private final LongAdder refused = new LongAdder();
    private volatile @Nullable View view;

    /**
     * Creates the rules.
     *
     * @param own the role of this member
     * @param suspected tests whether a member is currently suspected
     * @param whenConnected called for every new connection
     */
    SenderRules(Role own, Predicate<Address> suspected, Consumer<RemoteMember> whenConnected) {
        this.own = own;
        this.suspected = suspected;
        this.whenConnected = whenConnected;
    }

    @Override
    public void viewChanged(View next) {
        view = next;
    }

    @Override
    public void connected(RemoteMember peer) {
        whenConnected.accept(peer);
    }

    @Override
    public boolean suspects(RemoteMember peer) {
        return suspected.test(peer.address());
    }

    long refusedMessages() {
        return refused.sum();
    }

    @Override
    public boolean accepts(RemoteMember from, Message message) {
        if (from.restricted() && !acceptableToDiscovery(message)) {
            refused.increment();
            return false;
        }
        GmsHeader header = message.getHeader(GMS_ID);
        if (header == null || allowed(from, header)) {
            return true;
        }
        refused.increment();
        return false;
    }

    private boolean allowed(RemoteMember from, GmsHeader header) {
        return switch (header.getType()) {
            case GmsHeader.JOIN_REQ, GmsHeader.LEAVE_REQ -> from.address().equals(header.getMember());
            case GmsHeader.VIEW_ACK, GmsHeader.MERGE_RSP, GmsHeader.GET_DIGEST_RSP, GmsHeader.GET_CURRENT_VIEW -> true;
            case GmsHeader.JOIN_RSP -> !from.restricted();
            case GmsHeader.LEAVE_RSP,
                    GmsHeader.VIEW,
                    GmsHeader.MERGE_REQ,
                    GmsHeader.INSTALL_MERGE_VIEW,
                    GmsHeader.CANCEL_MERGE,
                    GmsHeader.GET_DIGEST_REQ,
                    GmsHeader.INSTALL_DIGEST -> !from.restricted() || (own == Role.BACKEND && !seesLoadBalancer());
            default -> false;
        };
    }

    /**
     * Filters a message from a member that has only a join token, and returns whether to accept it. Such a member could
     * lie about other members' addresses. We therefore drop its discovery responses and empty its discovery requests.
     */
    private static boolean acceptableToDiscovery(Message message) {
        PingHeader discovery = message.getHeader(DISCOVERY_ID);
        if (discovery == null) {
            return true;
        }
        if (discovery.type() != PingHeader.GET_MBRS_REQ) {
            return false;
        }
        message.setArray(null, 0, 0);
        return true;
    }

    private boolean seesLoadBalancer() {
        View now = view;
        if (now == null) {
            return false;
        }
        for (Address member : now.getMembersRaw()) {
            if (MemberAddress.isLoadBalancer(member) && !suspected.test(member)) {
                return true;
            }
        }
        return false;
    }
}
