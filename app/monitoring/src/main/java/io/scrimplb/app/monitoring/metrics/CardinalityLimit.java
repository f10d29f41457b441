package io.scrimplb.app.monitoring.metrics;

import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Limits the cardinality of a label. The first values seen get their own series for as long as they exist, and all
 * further values are reported as {@code other}. Not thread-safe.
 */
final class CardinalityLimit {
    /** The label value used for everything beyond the limit. */
    static final String OTHER = "other";

    private final int limit;
    private final Set<String> admitted = new LinkedHashSet<>();

    CardinalityLimit(int limit) {
        this.limit = limit;
    }

    /** Has to be called with all existing values at each scrape, before {@link #label}. */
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
