package io.scrimplb.proxy.transport;

import io.netty.channel.Channel;
import org.jspecify.annotations.Nullable;

/**
 * Something that holds memory of the {@link MemoryBudget}: mostly a client's connection, together with its requests and their connections to
 * endpoints. Called on its event loop.
 */
public interface MemoryHolder {
    /** The connection of the client that the memory counts for; null if it serves no client, or several. */
    default @Nullable Channel clientChannel() {
        return null;
    }

    /** Bytes of heap, see {@link Footprint}. Growth has to be {@linkplain MemoryLedger#charge charged}. */
    default long heapBytes() {
        Channel channel = clientChannel();
        return channel == null ? 0 : Footprint.of(channel);
    }

    /**
     * Bytes of buffers that wait for the client or the endpoint, in both directions. A buffer counts as a whole: a peer can choose how
     * little of it is used.
     */
    default long heldBytes() {
        return 0;
    }

    /** A number that rises when data moves on. It may fall when more has to wait; that is no progress. */
    default long progressMark() {
        return 0;
    }

    /** Whether a request or a session is under way, which an eviction would cut. An incomplete head is not a request yet. */
    default boolean isBusy() {
        return false;
    }

    /** Closes the connection and releases its buffers now. Afterwards the object holds nothing, or has left the sweep. */
    void evict();
}
