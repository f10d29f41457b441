package io.scrimplb.membership.jgroups;

import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;
import org.jgroups.Message;
import org.jgroups.util.Table;
import org.jspecify.annotations.Nullable;

/**
 * A bounded buffer for one sender's out-of-order messages. Thread-safe.
 *
 * <p>JGroups' own table grows to fit any sequence number, so a hostile sender could make it allocate up to 8 GiB. This
 * table rejects a message if its number is too far ahead or the buffer is full. The sender retransmits rejected
 * messages later. The next in-order message is always accepted, so a full table can drain.
 */
final class BoundedTable extends Table<Message> {
    /**
     * How far a message's sequence number may be ahead of the last delivered message. Messages further ahead are
     * rejected.
     */
    static final int WINDOW = 16 * 1024;
    /**
     * Maximum total size of the messages buffered for one sender. It is large enough to hold the largest batch that the
     * transport delivers at once.
     */
    static final long WAITING_BYTES = 8L * 1024 * 1024;

    /**
     * Maximum size of the out-of-order messages buffered for a member that joined with a token. It is small so that 500
     * such members need only 32 MB in total.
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
     * Sets the limit on the size of buffered out-of-order messages.
     *
     * @param token whether the sender joined with a token instead of the cluster secret. Such senders get a much
     *     smaller limit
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
            // Always pass true, which makes the table grow if needed. JGroups tries to reserve space for a whole batch
            // in advance, but our resize() ignores oversized requests.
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
        // Do not grow beyond WINDOW. For a batch of messages, JGroups calls resize() first, so the check in _add()
        // would come too late.
        if (seqno - hd <= WINDOW) {
            super.resize(seqno);
        }
    }
}
