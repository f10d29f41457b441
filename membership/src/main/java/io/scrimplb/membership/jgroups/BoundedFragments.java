package io.scrimplb.membership.jgroups;

import io.scrimplb.membership.wire.WireLimits;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jgroups.Address;
import org.jgroups.Message;
import org.jgroups.View;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.FRAG2;
import org.jgroups.protocols.FragHeader;
import org.jspecify.annotations.Nullable;

/**
 * JGroups' fragmentation protocol with memory limits. Accepts fragments only from current cluster members. Each sender
 * may have {@value #MAX_INCOMPLETE} incomplete messages. A message may have {@value #MAX_FRAGMENTS} fragments, each up
 * to {@value #FRAGMENT_BYTES} bytes long.
 */
final class BoundedFragments extends FRAG2 {
    /**
     * Messages above this size are split into fragments. Keep it below 64,000 bytes, the most that JGroups sends in one
     * batch.
     */
    static final int FRAGMENT_BYTES = WireLimits.TOKEN_MESSAGE_BYTES;
    /** Number of fragments in the largest message, plus one spare. */
    private static final int MAX_FRAGMENTS = WireLimits.MESSAGE_BYTES / FRAGMENT_BYTES + 2;
    /** Maximum number of incomplete messages per sender. */
    private static final int MAX_INCOMPLETE = 8;

    private final LongAdder refused = new LongAdder();
    private volatile View view = new View();

    private final Predicate<Address> restricted;
    private final Consumer<Address> tooLarge;

    /**
     * Creates the protocol.
     *
     * @param restricted tests whether a member joined with a join token. Such members may not send messages that are
     *     large enough to need fragmenting
     * @param tooLarge called when a restricted member sends such a message anyway; the message is dropped
     */
    BoundedFragments(Predicate<Address> restricted, Consumer<Address> tooLarge) {
        this.restricted = restricted;
        this.tooLarge = tooLarge;
        setId(ClassConfigurator.getProtocolId(FRAG2.class));
        setFragSize(FRAGMENT_BYTES);
    }

    long refusedFragments() {
        return refused.sum();
    }

    @Override
    protected void handleViewChange(View next) {
        view = next;
        super.handleViewChange(next);
    }

    @Override
    protected @Nullable Message unfragment(Message msg, FragHeader header) {
        Address sender = msg.getSrc();
        if (!acceptable(msg, header)) {
            refused.increment();
            return null;
        }
        if (restricted.test(sender)) {
            refused.increment();
            if (header.frag_id == 0) {
                tooLarge.accept(sender);
            }
            return null;
        }
        Map<Long, FragEntry> incomplete = fragment_list.get(sender);
        if (incomplete != null && incomplete.size() >= MAX_INCOMPLETE && !incomplete.containsKey(header.id)) {
            // This sender has too many incomplete messages, so discard them. Fragments are delivered in order, which
            // means that the missing ones are lost for good.
            refused.increment();
            clearFragmentsFor(sender);
        }
        return super.unfragment(msg, header);
    }

    private boolean acceptable(Message msg, FragHeader header) {
        return header.num_frags > 0
                && header.num_frags <= MAX_FRAGMENTS
                && header.frag_id >= 0
                && header.frag_id < header.num_frags
                // Accept only fragments of plain bytes, which is all that our members send. Otherwise a sender could
                // make JGroups deserialize an arbitrary message type.
                && !header.needs_deserialization
                && msg.getLength() <= FRAGMENT_BYTES
                && view.containsMember(msg.getSrc());
    }
}
