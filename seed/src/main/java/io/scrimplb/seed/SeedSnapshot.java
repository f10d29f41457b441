package io.scrimplb.seed;

/**
 * A seed object as it was read from a store.
 *
 * @param seeds the seed object; empty if there was none
 * @param version the version to pass to {@link SeedStore#write}
 */
public record SeedSnapshot(SeedSet seeds, SeedVersion version) {
    /** Returns the snapshot for a seed object that does not exist yet. */
    public static SeedSnapshot absent() {
        return new SeedSnapshot(SeedSet.empty(), new SeedVersion.Absent());
    }

    /**
     * Reads a seed object, as {@link SeedSet#parse} does.
     *
     * @param location where the object comes from, for error messages
     * @throws SeedCorruptException if it is not a seed object; it carries the version, so that a write can replace it
     */
    public static SeedSnapshot parse(byte[] json, SeedVersion version, String location) throws SeedCorruptException {
        return new SeedSnapshot(SeedSet.parse(json, version, location), version);
    }
}
