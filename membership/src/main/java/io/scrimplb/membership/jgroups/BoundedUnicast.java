package io.scrimplb.membership.jgroups;

import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;
import org.jgroups.Address;
import org.jgroups.Message;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.UNICAST3;
import org.jgroups.protocols.UnicastHeader3;
import org.jgroups.util.MessageBatch;
import org.jgroups.util.Table;
import org.jspecify.annotations.Nullable;

/**
 * JGroups' reliable unicast with limits for what one member can make this one store:
 *
 * <ul>
 *   <li>Messages that arrive out of order; see {@link BoundedTable}.
 *   <li>Messages that arrive before the first one of a connection. JGroups keeps them all.
 *   <li>Messages that were sent and are not acknowledged. A member that keeps asking and never acknowledges would make
 *       them grow with every answer. Above the limit nothing more is sent to it; important questions are repeated
 *       anyway.
 * </ul>
 */
final class BoundedUnicast extends UNICAST3 {
    /** Unacknowledged messages to one member: number. */
    static final int UNACKNOWLEDGED = 4 * 1024;
    /** Unacknowledged messages to one member, bytes. Four of the largest. */
    static final long UNACKNOWLEDGED_BYTES = 4L * 1024 * 1024;
    /** Unacknowledged messages to all members, bytes. */
    static final long ALL_UNACKNOWLEDGED_BYTES = 32L * 1024 * 1024;
    /** Messages of one sender that wait for its first one, bytes. */
    static final long EARLY_BYTES = 256L * 1024;
    /** The same for a sender with a join token. 500 such senders take 8 MB. */
    static final long TOKEN_EARLY_BYTES = 16L * 1024;

    private static final int MESSAGE_OVERHEAD_BYTES = 256;

    private final LongAdder refused = new LongAdder();
    private final LongAdder unsent = new LongAdder();
    private final ConcurrentMap<Address, Sent> sent = new ConcurrentHashMap<>();
    /** Bytes of all unacknowledged messages. */
    private final AtomicLong total = new AtomicLong();

    private final ConcurrentMap<Address, Long> early = new ConcurrentHashMap<>();

    private final Predicate<Address> restricted;
    private final RetransmitTimer retransmits = new RetransmitTimer(xmit_interval, 1, this::retransmitNow);
    /** Whether the table that this thread creates is for a sender with a join token. */
    private final ThreadLocal<Boolean> token = ThreadLocal.withInitial(() -> false);

    /**
     * What was sent to a member.
     *
     * @param bytes since the member last had acknowledged everything
     * @param entering messages that are being sent and may not be in JGroups' window of unacknowledged messages yet
     */
    private record Sent(long bytes, int entering) {
        static final Sent NOTHING = new Sent(0, 0);
    }

    /**
     * @param restricted whether a member joined with a join token
     */
    BoundedUnicast(Predicate<Address> restricted) {
        this.restricted = restricted;
        setId(ClassConfigurator.getProtocolId(UNICAST3.class));
        xmit_interval = RetransmitTimer.IDLE_MILLIS;
        sends_can_block = false;
    }

    private boolean retransmitNow() {
        triggerXmit();
        return running && (getNumUnackedMessages() > 0 || getXmitTableMissingMessages() > 0);
    }

    long refusedMessages() {
        return refused.sum();
    }

    /** Messages that were dropped because the receiver acknowledges nothing. */
    long unsentMessages() {
        return unsent.sum();
    }

    @Override
    protected Table<Message> createTable(long first) {
        return new BoundedTable(
                        xmit_table_num_rows,
                        xmit_table_msgs_per_row,
                        first - 1,
                        xmit_table_resize_factor,
                        xmit_table_max_compaction_time,
                        refused)
                .limit(token.get());
    }

    @Override
    protected ReceiverEntry createReceiverEntry(Address sender, long seqno, short connection, Address dest) {
        token.set(restricted.test(sender));
        try {
            return super.createReceiverEntry(sender, seqno, connection, dest);
        } finally {
            token.remove();
        }
    }

    @Override
    protected void handleDataReceived(Address sender, long seqno, short connection, boolean first, Message message) {
        retransmits.wake(timer);
        // If there is no connection, this requests the first message, as the superclass does. JGroups limits how often.
        if (getReceiverEntry(sender, seqno, first, connection, message.dest()) != null) {
            early.remove(sender);
        } else if (!entersEarly(sender, message)) {
            return;
        }
        super.handleDataReceived(sender, seqno, connection, first, message);
    }

    @Override
    public void up(MessageBatch batch) {
        retransmits.wake(timer);
        Address sender = batch.sender();
        if (sender != null && !recv_table.containsKey(sender)) {
            batch.removeIf(
                    message -> {
                        UnicastHeader3 header = message.getHeader(id);
                        return header != null
                                && header.type() == UnicastHeader3.DATA
                                && !header.first()
                                && !entersEarly(sender, message);
                    },
                    true);
        }
        super.up(batch);
    }

    private boolean entersEarly(Address sender, Message message) {
        long weight = weight(message);
        long most = restricted.test(sender) ? TOKEN_EARLY_BYTES : EARLY_BYTES;
        boolean[] entered = {false};
        early.compute(sender, (address, before) -> {
            long after = (before == null ? 0 : before) + weight;
            entered[0] = after <= most;
            return entered[0] ? Long.valueOf(after) : before;
        });
        if (!entered[0]) {
            refused.increment();
        }
        return entered[0];
    }

    @Override
    public @Nullable Object down(Message message) {
        Address to = message.getDest();
        if (to == null || message.isFlagSet(Message.Flag.NO_RELIABILITY) || to.equals(local_addr)) {
            return super.down(message);
        }
        if (!reserve(to, weight(message))) {
            unsent.increment();
            return null;
        }
        try {
            return super.down(message);
        } finally {
            entered(to);
            retransmits.wake(timer);
        }
    }

    /**
     * Reserves room for a message. Returns false if there is none. A member that has acknowledged everything can always
     * get one more.
     */
    private boolean reserve(Address to, long weight) {
        if (total.get() + weight > ALL_UNACKNOWLEDGED_BYTES) {
            // Most members have acknowledged everything since the last message to them.
            sent.keySet().forEach(this::forgetSettled);
        }
        boolean[] reserved = {false};
        sent.compute(to, (address, before) -> {
            Sent held = before == null ? Sent.NOTHING : before;
            long waiting = waiting(to, held);
            if (waiting == 0) {
                total.addAndGet(weight - held.bytes());
                reserved[0] = true;
                return new Sent(weight, 1);
            }
            if (waiting >= UNACKNOWLEDGED || held.bytes() + weight > UNACKNOWLEDGED_BYTES || !reserveOfAll(weight)) {
                return before;
            }
            reserved[0] = true;
            return new Sent(held.bytes() + weight, held.entering() + 1);
        });
        return reserved[0];
    }

    private boolean reserveOfAll(long weight) {
        if (total.addAndGet(weight) <= ALL_UNACKNOWLEDGED_BYTES) {
            return true;
        }
        total.addAndGet(-weight);
        return false;
    }

    /**
     * Upper bound for the unacknowledged messages to a member. Call it only while changing an entry of {@link #sent}. A
     * message that enters the window meanwhile is counted twice, and never missed.
     */
    private long waiting(Address member, Sent held) {
        Table<Message> window = getSendWindow(member);
        return held.entering() + (window == null ? 0 : window.getHighestReceived() - window.getHighestDelivered());
    }

    private void entered(Address member) {
        sent.computeIfPresent(member, (address, held) -> {
            Sent now = new Sent(held.bytes(), held.entering() - 1);
            return now.equals(Sent.NOTHING) ? null : now;
        });
    }

    private void forgetSettled(Address member) {
        sent.computeIfPresent(member, (address, held) -> waiting(member, held) == 0 ? forgotten(held) : held);
    }

    private @Nullable Sent forgotten(Sent held) {
        total.addAndGet(-held.bytes());
        return held.entering() == 0 ? null : new Sent(0, held.entering());
    }

    @Override
    public void removeSendConnection(Address member) {
        super.removeSendConnection(member);
        sent.computeIfPresent(member, (address, held) -> forgotten(held));
    }

    @Override
    public void removeReceiveConnection(Address member) {
        super.removeReceiveConnection(member);
        msg_cache.drain(member);
        early.remove(member);
        cached_batches.remove(member);
        last_sync_sent.remove(member);
    }

    private static long weight(Message message) {
        return MESSAGE_OVERHEAD_BYTES + (message.hasArray() ? message.getLength() : 0L);
    }
}
