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
 * Adds memory limits to the reliable unicast protocol of JGroups, so that another member cannot exhaust the heap. There
 * are three limits:
 *
 * <ul>
 * <li>Messages received out of order; see {@link BoundedTable}.
 * <li>Messages received while a connection's opening message is still missing.
 * <li>Messages sent but not yet acknowledged. These pile up if a member sends queries but never acknowledges the
 * responses. Above the limit, messages to that member are dropped. That is safe because important queries are retried.
 * </ul>
 */
final class BoundedUnicast extends UNICAST3 {
    /** Maximum number of unacknowledged messages per member. */
    static final int UNACKNOWLEDGED = 4 * 1024;
    /** Maximum number of unacknowledged bytes per member. This is four times the maximum message size. */
    static final long UNACKNOWLEDGED_BYTES = 4L * 1024 * 1024;
    /** Maximum size of the unacknowledged messages to all members together. */
    static final long ALL_UNACKNOWLEDGED_BYTES = 32L * 1024 * 1024;
    /**
     * If a sender's first message is lost or delayed, JGroups buffers its later messages until the first one arrives.
     * This is the maximum number of bytes buffered per sender.
     */
    static final long EARLY_BYTES = 256L * 1024;
    /**
     * Replaces {@code EARLY_BYTES} for senders that use a join token. The limit is lower, so that 500 such senders can
     * occupy at most 8 MB.
     */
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
    /**
     * Tells {@code createTable} whether the sender uses a join token. A thread-local is needed because JGroups does not
     * pass the sender to that method.
     */
    private final ThreadLocal<Boolean> token = ThreadLocal.withInitial(() -> false);

    /**
     * One recipient's use of the send buffer.
     *
     * @param bytes the bytes sent. The count is reset when all messages have been acknowledged
     * @param entering the number of send calls in progress
     */
    private record Sent(long bytes, int entering) {
        static final Sent NOTHING = new Sent(0, 0);
    }

    /**
     * Creates the protocol.
     *
     * @param restricted tests whether a member joined with a join token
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

    /** Returns the number of messages dropped because their recipient was not acknowledging. */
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
        // Until a sender's first message arrives, JGroups buffers all later ones. Drop messages if that buffer gets too
        // large.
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
     * Reserves send buffer space for a message, or returns false if there is no room. Every recipient is allowed at
     * least one message in flight, so slow members cannot starve the others.
     */
    private boolean reserve(Address to, long weight) {
        if (total.get() + weight > ALL_UNACKNOWLEDGED_BYTES) {
            // The total is updated lazily, so it may include messages that have since been acknowledged. Before
            // enforcing the limit, release the space of members that have acknowledged everything.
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
     * Returns the number of unacknowledged messages to a member. The result may be too high, because a message can be
     * counted twice while it is being sent. Call this only during an atomic update of the {@link #sent} map.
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
