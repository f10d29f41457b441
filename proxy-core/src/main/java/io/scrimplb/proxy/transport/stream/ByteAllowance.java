package io.scrimplb.proxy.transport.stream;

import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Limits the total bytes in a set of queues.
 *
 * <p>A queue may grow only while its size does not exceed the unused part of the limit. One stalled queue can then take
 * only about half of the limit ("dynamic threshold", Choudhury and Hahne 1998).
 *
 * <p>Thread-safe, but racing threads may overshoot the limit by one reservation each.
 */
public final class ByteAllowance {
    private final AtomicLong used = new AtomicLong();
    private final @Nullable ByteAllowance parent;
    private final ByteAllowance root;
    private final long limitBytes;

    /** Creates the root allowance. Bytes may only be reserved through its {@linkplain #part parts}. */
    public ByteAllowance(long limitBytes) {
        this.parent = null;
        this.root = this;
        this.limitBytes = limitBytes;
    }

    private ByteAllowance(ByteAllowance parent) {
        this.parent = parent;
        this.root = parent.root;
        this.limitBytes = parent.limitBytes;
    }

    /** Creates a child allowance for one queue or a group of queues. */
    public ByteAllowance part() {
        return new ByteAllowance(this);
    }

    /** Reserves bytes, or returns false if there is no room. */
    public boolean take(int bytes) {
        long left = limitBytes - root.used.get() - bytes;
        ByteAllowance group = parent;
        // For fairness, no queue or group of queues may hold more memory than it leaves free. An empty queue gets some
        // leeway, so that busy queues in the same group cannot starve it.
        long ofGroup = group == null || group == root ? 0 : group.used.get();
        if (used.get() > left || (used.get() == 0 ? ofGroup / 4 * 3 : ofGroup) > left) {
            return false;
        }
        add(bytes);
        return true;
    }

    /** Releases previously reserved bytes. */
    public void release(int bytes) {
        add(-bytes);
    }

    private void add(int bytes) {
        for (ByteAllowance level = this; level != null; level = level.parent) {
            level.used.addAndGet(bytes);
        }
    }
}
