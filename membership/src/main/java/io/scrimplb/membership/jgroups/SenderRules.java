package io.scrimplb.membership.jgroups;

import io.scrimplb.membership.Role;
import io.scrimplb.membership.transport.MemberAddress;
import io.scrimplb.membership.transport.RemoteMember;
import java.io.IOException;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;
import org.jgroups.Address;
import org.jgroups.Header;
import org.jgroups.Message;
import org.jgroups.View;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.FD_ALL3;
import org.jgroups.protocols.FragHeader;
import org.jgroups.protocols.MERGE3;
import org.jgroups.protocols.PingHeader;
import org.jgroups.protocols.TCPPING;
import org.jgroups.protocols.UNICAST3;
import org.jgroups.protocols.VERIFY_SUSPECT2;
import org.jgroups.protocols.pbcast.GMS;
import org.jgroups.protocols.pbcast.GMS.GmsHeader;
import org.jgroups.protocols.pbcast.NakAckHeader2;
import org.jgroups.protocols.pbcast.STABLE.StableHeader;
import org.jgroups.util.ByteArrayDataOutputStream;

/**
 * Decides which messages JGroups gets to see, by the role that the sender's certificate allows. Thread-safe.
 *
 * <p>JGroups believes every member. Here, a backend may send messages only to load balancers, and only about itself. Every
 * entry of a view has therefore been authenticated by a load balancer.
 */
final class SenderRules {
    private static final short DISCOVERY_ID = ClassConfigurator.getProtocolId(TCPPING.class);

    /** The protocols in which a backend may send every type of message. */
    private static final Set<Short> UNRESTRICTED_IDS = Set.of(
            ClassConfigurator.getProtocolId(MERGE3.class),
            ClassConfigurator.getProtocolId(FD_ALL3.class),
            ClassConfigurator.getProtocolId(VERIFY_SUSPECT2.class),
            ClassConfigurator.getProtocolId(UNICAST3.class));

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

    static boolean admitFromBackend(Address backend, Message message) {
        if (message.getHeader(DISCOVERY_ID) != null) {
            // JGroups would add the members named in the request to its own search results.
            message.setArray(null, 0, 0);
        }
        return message.getHeaders().values().stream().allMatch(header -> maySend(backend, header, message));
    }

    private static boolean maySend(Address backend, Header header, Message message) {
        if (header instanceof PingHeader discovery) {
            return discovery.type() == PingHeader.GET_MBRS_REQ;
        }
        if (header instanceof NakAckHeader2 multicast) {
            return multicast.getType() == NakAckHeader2.XMIT_REQ;
        }
        if (header instanceof StableHeader stable) {
            // The other type makes JGroups request retransmissions from the addresses in the message.
            return isGossip(stable);
        }
        if (header instanceof FragHeader fragment) {
            // Such fragments contain a whole message, which would escape these rules.
            return !fragment.needsDeserialization();
        }
        if (header instanceof GmsHeader views) {
            return switch (views.getType()) {
                case GmsHeader.JOIN_REQ, GmsHeader.LEAVE_REQ -> isSame(backend, views.getMember());
                case GmsHeader.MERGE_RSP -> !message.hasPayload() || listsOnly(backend, message);
                case GmsHeader.VIEW_ACK, GmsHeader.GET_DIGEST_RSP, GmsHeader.GET_CURRENT_VIEW -> true;
                default -> false;
            };
        }
        return UNRESTRICTED_IDS.contains(header.getProtId());
    }

    /** Reads the type from the serialized header, because JGroups has no getter for it. */
    private static boolean isGossip(StableHeader header) {
        var out = new ByteArrayDataOutputStream(header.serializedSize());
        try {
            header.writeTo(out);
            return out.buffer()[0] == StableHeader.STABLE_GOSSIP;
        } catch (IOException malformed) {
            return false;
        }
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
