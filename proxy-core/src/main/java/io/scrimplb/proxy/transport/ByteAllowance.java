package io.scrimplb.proxy.transport;

import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Bounds the bytes that wait for a number of holders. No holder takes more than it leaves free ("dynamic threshold", Choudhury and Hahne
 * 1998), so one that stalls does not make the others drop. Thread-safe; threads may exceed the limit by one request each.
 */
public final class ByteAllowance {
    private final AtomicLong used = new AtomicLong();
    private final @Nullable ByteAllowance parent;
    private final ByteAllowance root;
    private final long limitBytes;

    /** The whole, which only its {@linkplain #part parts} take from. */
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

    /** The allowance of one holder, or of a group of them. */
    public ByteAllowance part() {
        return new ByteAllowance(this);
    }

    /** Returns false, and takes nothing, if there is no room. */
    public boolean take(int bytes) {
        long left = limitBytes - root.used.get() - bytes;
        ByteAllowance group = parent;
        // The last quarter of what a group may have is for its members that hold nothing.
        long ofGroup = group == null || group == root ? 0 : group.used.get();
        if (used.get() > left || (used.get() == 0 ? ofGroup / 4 * 3 : ofGroup) > left) {
            return false;
        }
        add(bytes);
        return true;
    }

    /** Gives back what was taken. */
    public void release(int bytes) {
        add(-bytes);
    }

    private void add(int bytes) {
        for (ByteAllowance level = this; level != null; level = level.parent) {
            level.used.addAndGet(bytes);
        }
    }
}
