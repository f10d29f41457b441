package io.scrimplb.proxy.cache.policy;

import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;

/** Reads {@code Vary} (4.1). */
final class VaryHeader {
    /** Apart from the wildcard, the proxy writes these request headers itself, with a value for each client or request. */
    private static final Set<String> UNMATCHABLE =
            Set.of("*", "x-forwarded-for", "x-real-ip", "x-request-id", "traceparent");

    private VaryHeader() {}

    /** Returns the header names in lower case. */
    static List<String> names(String value) {
        return Stream.of(value.split(",", -1))
                .map(name -> name.strip().toLowerCase(Locale.ROOT))
                .filter(name -> !name.isEmpty())
                .toList();
    }

    /** Returns whether no other request can be known to select the same response. */
    static boolean isUnmatchable(List<String> names) {
        return names.stream().anyMatch(UNMATCHABLE::contains);
    }
}
