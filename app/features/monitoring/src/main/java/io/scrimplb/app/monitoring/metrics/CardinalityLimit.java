package io.scrimplb.app.monitoring.metrics;

import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Limits the number of distinct values of a Prometheus label, such as application names. Values are admitted first
 * come, first served, and stay admitted until they disappear. Values beyond the limit are reported as {@code other}.
 * Not thread-safe.
 */
final class CardinalityLimit {
    /** The label value used for everything beyond the limit. */
    static final String OTHER = "other";

    private final int limit;
    private final Set<String> admitted = new LinkedHashSet<>();

    CardinalityLimit(int limit) {
        this.limit = limit;
    }

    /**
     * Updates the set of allowed label values. Removes values that are no longer in use, and then adds new values up to
     * the limit. Call this on each scrape, before {@link #label}.
     */
    void refresh(Collection<String> present) {
        admitted.retainAll(new HashSet<>(present));
        for (String value : present) {
            if (admitted.size() >= limit) {
                return;
            }
            admitted.add(value);
        }
    }

    String label(String value) {
        return admitted.contains(value) ? value : OTHER;
    }
}
