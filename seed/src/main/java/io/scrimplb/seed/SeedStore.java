package io.scrimplb.seed;

/**
 * Read and write access to a provider's seed object. Thread-safe. Calls block until the source responds or times out.
 */
public interface SeedStore {
    /**
     * Reads the seed object.
     *
     * @throws SeedCorruptException if there is an object but it is not a seed object; it may be overwritten
     * @throws SeedException if the store cannot be read
     */
    SeedSnapshot read() throws SeedException;

    /**
     * Replaces the seed object if it still has this version.
     *
     * @throws SeedConflictException if another member changed it since it was read; nothing is written
     * @throws SeedException if the store cannot be written
     */
    void write(SeedSet seeds, SeedVersion version) throws SeedException;
}
