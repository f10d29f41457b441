package io.scrimplb.membership.jgroups;

import io.scrimplb.membership.Role;
import io.scrimplb.membership.transport.MemberAddress;
import io.scrimplb.membership.transport.RemoteMember;
import java.util.concurrent.atomic.LongAdder;
import org.jgroups.Address;
import org.jgroups.Message;
import org.jgroups.View;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.FRAG2;
import org.jgroups.protocols.FragHeader;
import org.jgroups.protocols.PingHeader;
import org.jgroups.protocols.TCPPING;
import org.jgroups.protocols.pbcast.GMS;
import org.jgroups.protocols.pbcast.GMS.GmsHeader;
import org.jgroups.protocols.pbcast.NAKACK2;
import org.jgroups.protocols.pbcast.NakAckHeader2;

/**
 * Decides which messages JGroups gets to see, by the role that the sender's certificate allows. Thread-safe.
 *
 * <p>JGroups believes every member. Here, a backend may speak only to load balancers, and only about itself. Every
 * entry of a view has therefore been authenticated by a load balancer.
 */
final class SenderRules {
    private static final short DISCOVERY_ID = ClassConfigurator.getProtocolId(TCPPING.class);
    private static final short MULTICAST_ID = ClassConfigurator.getProtocolId(NAKACK2.class);
    private static final short VIEWS_ID = ClassConfigurator.getProtocolId(GMS.class);
    private static final short FRAGMENTS_ID = ClassConfigurator.getProtocolId(FRAG2.class);

    private final Role own;
    private final LongAdder refused = new LongAdder();

    SenderRules(Role own) {
        this.own = own;
    }

    long refusedMessages() {
        return refused.sum();
    }

    /** Returns whether to accept a message, and removes from it what its sender may not claim. */
    boolean admit(RemoteMember from, Message message) {
        boolean admitted = from.role() == Role.LOAD_BALANCER
                || (own == Role.LOAD_BALANCER && admitFromBackend(from.address(), message));
        if (!admitted) {
            refused.increment();
        }
        return admitted;
    }

    private static boolean admitFromBackend(Address backend, Message message) {
        if (message.getHeader(DISCOVERY_ID) instanceof PingHeader discovery) {
            if (discovery.type() != PingHeader.GET_MBRS_REQ) {
                return false;
            }
            // JGroups would add the members named in the request to its own search results.
            message.setArray(null, 0, 0);
        }
        if (message.getHeader(MULTICAST_ID) instanceof NakAckHeader2 multicast
                && multicast.getType() != NakAckHeader2.XMIT_REQ) {
            return false;
        }
        // Such fragments contain a whole message, which would escape these rules.
        if (message.getHeader(FRAGMENTS_ID) instanceof FragHeader fragment && fragment.needsDeserialization()) {
            return false;
        }
        GmsHeader header = message.getHeader(VIEWS_ID);
        return header == null
                || switch (header.getType()) {
                    case GmsHeader.JOIN_REQ, GmsHeader.LEAVE_REQ -> isSame(backend, header.getMember());
                    case GmsHeader.MERGE_RSP -> !message.hasPayload() || listsOnly(backend, message);
                    case GmsHeader.VIEW_ACK, GmsHeader.GET_DIGEST_RSP, GmsHeader.GET_CURRENT_VIEW -> true;
                    default -> false;
                };
    }

    private static boolean listsOnly(Address backend, Message answer) {
        try {
            View view = GMS._readViewAndDigest(answer.getArray(), answer.getOffset(), answer.getLength())
                    .val1();
            return view.size() == 1 && isSame(backend, view.getCoord());
        } catch (Exception malformed) {
            return false;
        }
    }

    /** Compares the role, name and network address too, whereas {@code equals} compares only the id. */
    private static boolean isSame(Address proved, Address claimed) {
        return MemberAddress.decode(proved).equals(MemberAddress.decode(claimed));
    }
}
