package io.scrimplb.seed;

import java.util.List;
import java.util.Optional;

/**
 * A provider that reads and writes the "seed object", the shared JSON document that lists the load balancers' addresses.
 */
public interface SeedStore extends SeedProvider {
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

    @Override
    default List<Seed> seeds() throws SeedException {
        return read().seeds().seeds();
    }

    @Override
    default Optional<SeedStore> store() {
        return Optional.of(this);
    }
}
