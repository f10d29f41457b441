package io.scrimplb.seed;

import java.util.List;
import java.util.Optional;

/**
 * A source of seeds. Implementations are thread-safe. A call blocks until the source answers or times out, which takes
 * up to 15 s, so do not call it on an event loop.
 */
public interface SeedProvider {
    /** Returns the provider type as written in the configuration, such as {@code s3}. */
    String type();

    /** Returns the location of the seeds for use in messages. It never contains a secret. */
    String location();

    /**
     * Returns whether the source is accessed over the network, which implies that the cluster spans several machines.
     */
    default boolean isRemote() {
        return false;
    }

    /**
     * Reads the seeds in source order. Returns an empty list if the source has no seeds or does not exist yet.
     *
     * @throws SeedException if the source cannot be read or does not contain a seed object
     */
    List<Seed> seeds() throws SeedException;

    /** Returns the addresses to try while the source gives none, such as those that it gave before a restart. */
    default List<Seed> fallback() {
        return List.of();
    }

    /** Receives the IP addresses of the seeds after each read that has found any. */
    default void found(List<Seed> addresses) {}

    /** Returns the store to which load balancers publish their addresses, or empty if the source is read-only. */
    default Optional<SeedStore> store() {
        return Optional.empty();
    }
}
