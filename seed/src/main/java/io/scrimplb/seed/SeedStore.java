package io.scrimplb.seed;

/**
 * Reads and writes the "seed object", the shared JSON document that lists the load balancers' addresses. Thread-safe.
 * Calls block until the source responds or times out.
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
     * Stores {@code seeds}, provided that the stored document still has the {@code version} that was read.
     *
     * @throws SeedConflictException if another member changed it since it was read; nothing is written
     * @throws SeedException if the store cannot be written
     */
    void write(SeedSet seeds, SeedVersion version) throws SeedException;
}
