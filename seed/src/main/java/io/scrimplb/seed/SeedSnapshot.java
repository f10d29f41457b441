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
     * Parses a seed document; see {@link SeedSet#parse}.
     *
     * @param location the document's location, for error messages
     * @throws SeedCorruptException if the document is invalid. The exception includes the version needed to overwrite
     *     it
     */
    public static SeedSnapshot parse(byte[] json, SeedVersion version, String location) throws SeedCorruptException {
        return new SeedSnapshot(SeedSet.parse(json, version, location), version);
    }
}
