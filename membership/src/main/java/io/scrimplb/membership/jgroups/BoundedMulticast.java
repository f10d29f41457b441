package io.scrimplb.membership.jgroups;

import java.io.IOException;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;
import org.jgroups.Address;
import org.jgroups.Header;
import org.jgroups.Message;
import org.jgroups.View;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.pbcast.NAKACK2;
import org.jgroups.protocols.pbcast.STABLE;
import org.jgroups.protocols.pbcast.STABLE.StableHeader;
import org.jgroups.util.ByteArrayDataOutputStream;
import org.jgroups.util.MessageBatch;
import org.jgroups.util.Table;
import org.jspecify.annotations.Nullable;

/**
 * JGroups' reliable multicast, hardened against hostile members. A {@link BoundedTable} limits the memory for messages
 * that arrive out of order. Also, only the coordinator may send "stability" messages, which tell members to discard the
 * copies that they keep for retransmission.
 */
final class BoundedMulticast extends NAKACK2 {
    private static final short STABLE_ID = ClassConfigurator.getProtocolId(STABLE.class);
    private static final int HEADER_BYTES = 128;

    /**
     * The retransmission task runs four more times after traffic stops. JGroups needs these runs to announce our last
     * sequence number, which lets receivers detect a lost final message.
     */
    private static final int RUNS = 4;

    private final RetransmitTimer retransmits = new RetransmitTimer(xmit_interval, RUNS, this::retransmitNow);
    private final LongAdder refused = new LongAdder();

    private final Predicate<Address> restricted;

    /**
     * Creates the protocol.
     *
     * @param restricted tests whether a member joined with a join token
     */
    BoundedMulticast(Predicate<Address> restricted) {
        this.restricted = restricted;
        setId(ClassConfigurator.getProtocolId(NAKACK2.class));
        xmit_interval = RetransmitTimer.IDLE_MILLIS;
        sends_can_block = false;
    }

    private boolean retransmitNow() {
        triggerXmit();
        return running && getXmitTableMissingMessages() > 0;
    }

    @Override
    public @Nullable Object down(Message message) {
        if (message.getDest() == null) {
            retransmits.wake(timer);
        }
        return super.down(message);
    }

    long refusedMessages() {
        return refused.sum();
    }

    @Override
    protected Table<Message> createTable(long offset) {
        return new BoundedTable(
                xmit_table_num_rows,
                xmit_table_msgs_per_row,
                offset,
                xmit_table_resize_factor,
                xmit_table_max_compaction_time,
                refused);
    }

    @Override
    public @Nullable Object up(Message message) {
        if (message.getHeader(id) != null) {
            retransmits.wake(timer);
        }
        limit(message.getSrc());
        return isForgedStability(message) ? null : super.up(message);
    }

    @Override
    public void up(MessageBatch batch) {
        if (batch.dest() == null) {
            retransmits.wake(timer);
        }
        limit(batch.sender());
        batch.removeIf(this::isForgedStability, true);
        super.up(batch);
    }

    private void limit(@Nullable Address sender) {
        if (sender != null && !sender.equals(local_addr) && getWindow(sender) instanceof BoundedTable table) {
            table.limit(restricted.test(sender));
        }
    }

    private boolean isForgedStability(Message message) {
        Header header = message.getHeader(STABLE_ID);
        View now = view;
        if (header == null || now == null || type(header) != StableHeader.STABILITY) {
            return false;
        }
        Address coordinator = now.getCoord();
        if (message.getSrc() == null || message.getSrc().equals(coordinator)) {
            return false;
        }
        refused.increment();
        return true;
    }

    /** Returns the header's type. There is no getter, so this reads the first byte of the serialized header. */
    private static byte type(Header header) {
        ByteArrayDataOutputStream out = new ByteArrayDataOutputStream(HEADER_BYTES);
        try {
            header.writeTo(out);
        } catch (IOException e) {
            throw new IllegalStateException("cannot write a header that was read", e);
        }
        return out.buffer()[0];
    }
}
