package io.scrimplb.proxy.spec;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The header changes for a message, applied in the order remove, set, add.
 *
 * @param set headers whose existing values are replaced
 * @param add headers that are added to any existing values
 * @param remove the names of headers to remove
 */
public record HeaderEditSpec(Map<String, String> set, Map<String, String> add, List<String> remove) {
    public static final HeaderEditSpec NONE = new HeaderEditSpec(Map.of(), Map.of(), List.of());

    public HeaderEditSpec {
        // Preserve the order from the configuration file.
        set = Collections.unmodifiableMap(new LinkedHashMap<>(set));
        add = Collections.unmodifiableMap(new LinkedHashMap<>(add));
        remove = List.copyOf(remove);
    }

    /** Number of changes. */
    public int size() {
        return set.size() + add.size() + remove.size();
    }
}
