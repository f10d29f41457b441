package io.scrimplb.proxy.transport;

import io.netty.channel.Channel;
import java.net.InetAddress;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * An object on an event loop that checks its own deadlines when the loop calls it, a few times a second. That costs less than a
 * timer for each request, and a proxy's timeouts need not be more precise. Handlers extend {@link SweepableHandler}.
 *
 * <p>It also reports what it holds of the {@link MemoryBudget}. Mostly it is a client's connection, which reports for its requests and their
 * connections to endpoints too.
 */
public interface Sweepable {
    /** Value of {@link #sweepIndex()} while the object is not in the sweep; also the initial value. */
    int NOT_SWEPT = -1;

    /** Checks deadlines. May close the object and remove it from the sweep. */
    void sweep(long nowNanos);

    /**
     * The proxy stops, or some listener was closed. An object that this concerns ends as soon as nothing is in flight. A
     * connection that waits for its first request has to check again in {@link #sweep}.
     */
    void drain();

    /** The event loops end, or the client is banned: close immediately. */
    void abort();

    /** Ends what it carries for banned clients: the requests that a trusted proxy has forwarded, or the flows of a UDP port. */
    default void endForwarded(Predicate<InetAddress> banned) {}

    /** Position in the loop's list. Only the loop uses it. */
    int sweepIndex();

    void sweepIndex(int index);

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

    /** Calls {@code action} for each connection to an endpoint that serves only this client's connection at the moment. */
    default void forEachEndpoint(Consumer<Channel> action) {}

    /** Bytes that were stuck in the kernel at the last sweep, in the client's socket and those of {@link #forEachEndpoint}. */
    default long kernelBytes() {
        KernelBacklog backlog = KernelBacklog.of(clientChannel());
        return backlog == null ? 0 : backlog.stuckBytes();
    }

    /** A number that rises by the bytes that move on. It may fall when more has to wait; that is no progress. */
    default long progressMark() {
        return 0;
    }

    /** Whether a request or a session is under way, which an eviction would cut. An incomplete head is not a request yet. */
    default boolean isBusy() {
        return false;
    }

    /** Closes the connection and releases its buffers now. Afterwards the object holds nothing, or has left the sweep. */
    default void evict() {
        abort();
    }
}
