package io.scrimplb.seed;

import java.util.Map;

/**
 * The version that a seed object had when it was read. A store refuses a later write if the version has changed in the
 * meantime. This keeps two writers from overwriting each other's changes.
 */
public sealed interface SeedVersion {
    /** Returns the headers that make an HTTP write conditional on this version (RFC 9110, 13.1). */
    default Map<String, String> conditions() {
        if (this instanceof Tagged tagged) {
            return Map.of("If-Match", tagged.tag());
        }
        return this instanceof Absent ? Map.of("If-None-Match", "*") : Map.of();
    }

    /** The seed object did not exist. A write succeeds only if the object still does not exist. */
    record Absent() implements SeedVersion {}

    /**
     * The seed object exists, but the store gave no version for it. A write therefore cannot detect concurrent changes.
     */
    record Untagged() implements SeedVersion {}

    /** The store's own tag for the version, such as an ETag. */
    record Tagged(String tag) implements SeedVersion {}
}
