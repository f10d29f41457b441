package io.scrimplb.membership.jgroups;

import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;
import org.jgroups.Message;
import org.jgroups.util.Table;
import org.jspecify.annotations.Nullable;

/**
 * A bounded buffer for one sender's out-of-order messages. Thread-safe, like its superclass.
 *
 * <p>JGroups' own table grows to fit any sequence number. A single message numbered 2^31 costs 8 MiB. Messages numbered
 * a thousand apart then cost another 4 KiB each, up to a total of 8 GiB.
 *
 * <p>This table rejects a message if it is too far ahead or the buffer is full, and the sender retransmits it later.
 * The next in-order message is always accepted, so a full table can drain.
 */
final class BoundedTable extends Table<Message> {
    /**
     * How many sequence numbers a message may be ahead of the last delivered message. The superclass stores messages in
     * rows of 1,024.
     */
    static final int WINDOW = 16 * 1024;
    /** Maximum size of the buffered messages. It exceeds the largest batch that the transport delivers at once. */
    static final long WAITING_BYTES = 8L * 1024 * 1024;

    /**
     * The buffer limit for a sender that uses a join token; 500 such senders need 32 MB. It can be small, because these
     * senders resend only one application message at a time, and their multicasts carry no application data.
     */
    static final long TOKEN_WAITING_BYTES = 64L * 1024;

    private static final int MESSAGE_OVERHEAD_BYTES = 256;

    private final LongAdder refused;
    private volatile long limit = WAITING_BYTES;
    private long waitingBytes;

    BoundedTable(int rows, int perRow, long offset, double growth, long compactionMillis, LongAdder refused) {
        super(rows, perRow, offset, growth, compactionMillis);
        this.refused = refused;
    }

    /**
     * Selects the buffer limit.
     *
     * @param token whether the sender has a join token
     */
    BoundedTable limit(boolean token) {
        limit = token ? TOKEN_WAITING_BYTES : WAITING_BYTES;
        return this;
    }

    @Override
    protected boolean _add(long seqno, Message element, boolean resizes, @Nullable Predicate<Message> filter) {
        if (size == 0) {
            waitingBytes = 0;
        }
        long ahead = seqno - hd;
        if (ahead > 1) {
            // The message may have no byte array, because JGroups stores an empty placeholder for a message that it has
            // already delivered.
            long weight = MESSAGE_OVERHEAD_BYTES + (element.hasArray() ? element.getLength() : 0);
            if (ahead > WINDOW || waitingBytes + weight > limit) {
                refused.increment();
                return false;
            }
            // Always allow the table to grow here. For a batch, JGroups calls resize() up front and then passes
            // resizes=false, but our resize() may have ignored that call.
            boolean added = super._add(seqno, element, true, filter);
            if (added) {
                waitingBytes += weight;
            }
            return added;
        }
        return super._add(seqno, element, true, filter);
    }

    @Override
    protected void resize(long seqno) {
        // Enforce the window here too. JGroups resizes the table for a batch's highest sequence number before _add()
        // can reject that message.
        if (seqno - hd <= WINDOW) {
            super.resize(seqno);
        }
    }
}
