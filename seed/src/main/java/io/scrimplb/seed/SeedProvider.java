package io.scrimplb.seed;

import java.util.List;
import java.util.Optional;

/**
 * A source of seeds. Implementations are thread-safe. A call blocks until the source answers or times out, which takes
 * up to 15 s, so do not call it on an event loop.
 */
public interface SeedProvider {
    /** The provider's type in the configuration, such as {@code s3}. */
    String type();

    /** Where the seeds are, for messages. Never contains a secret. */
    String location();

    /** Whether the source is reached over the network, so that it is for members on several machines. */
    default boolean isRemote() {
        return false;
    }

    /**
     * Reads the seeds, in the order of the source. Empty if the source has none or does not exist yet.
     *
     * @throws SeedException if the source cannot be read or does not contain a seed object
     */
    List<Seed> seeds() throws SeedException;

    /** The store to which load balancers publish their address. Empty if the source is read only. */
    default Optional<SeedStore> store() {
        return Optional.empty();
    }
}
