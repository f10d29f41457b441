package io.scrimplb.app.platform.process;

import org.jspecify.annotations.Nullable;

/**
 * Tracks a file from one poll to the next, so that each change is handled once, and not while the file is still being
 * written. Not thread-safe.
 *
 * @param <V> identifies a version of the file, such as a {@code FileStamp} or a hash of the contents
 */
public final class PolledFile<V> {
    private @Nullable V latest;
    private @Nullable V handled;
    private boolean settled;

    /** Records the version that a poll has found. */
    public void observe(V version) {
        settled = version.equals(latest);
        latest = version;
    }

    /** Returns whether the last two polls found the same version, which suggests that the writer has finished. */
    public boolean isSettled() {
        return settled;
    }

    /** Returns whether the last poll found a version that has yet to be handled. */
    public boolean hasChanged() {
        return latest != null && !latest.equals(handled);
    }

    /** Records that the version found by the last poll has been loaded, or reported as invalid. */
    public void markHandled() {
        handled = latest;
    }

    /** Makes the next poll count as a change, whichever version it finds. */
    public void reset() {
        latest = null;
        handled = null;
        settled = false;
    }
}
