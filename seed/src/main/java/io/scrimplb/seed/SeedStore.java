package io.scrimplb.seed;

/**
 * Reads and writes the "seed object", the shared JSON document that lists the load balancers' addresses. Thread-safe.
 * Calls block until the source responds or times out.
 */
public interface SeedStore {
    /**
     * Reads the stored seeds.
     *
     * @throws SeedCorruptException if the stored document is invalid; the caller may overwrite it
     * @throws SeedException if the store cannot be read
     */
    SeedSnapshot read() throws SeedException;

    /**
     * Stores the seeds, unless the document has changed since it was read.
     *
     * @throws SeedConflictException if the stored version differs from {@code version}; nothing is written
     * @throws SeedException if the store cannot be written
     */
    void write(SeedSet seeds, SeedVersion version) throws SeedException;
}
