package io.scrimplb.proxy.transport;

import io.netty.channel.Channel;
import java.net.InetAddress;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * An object whose timeouts are checked by a periodic "sweep" of its event loop, a few times a second. This is cheaper
 * than a timer per request, and precise enough for a proxy. Channel handlers extend {@link SweepableHandler}.
 *
 * <p>The object also reports its usage of the {@link MemoryBudget}. It is usually a client connection, which includes
 * its requests and their endpoint connections in the report.
 */
public interface Sweepable {
    /** Value of {@link #sweepIndex()} while the object is not in the sweep; also the initial value. */
    int NOT_SWEPT = -1;

    /** Checks deadlines. May close the object and remove it from the sweep. */
    void sweep(long nowNanos);

    /**
     * Called when the proxy is stopping or any listener has closed. If that affects this object, it must close once its
     * requests have finished. A connection that stays open to wait for its first request must repeat the check in
     * {@link #sweep}.
     */
    void drain();

    /** Closes immediately, because the event loops are stopping or the client is banned. */
    void abort();

    /**
     * Aborts only the traffic of banned clients. This applies to objects that serve several clients, such as a
     * connection from a trusted proxy or a UDP port.
     */
    default void endForwarded(Predicate<InetAddress> banned) {}

    /** Position in the loop's list. Only the loop uses it. */
    int sweepIndex();

    void sweepIndex(int index);

    /**
     * Returns the client's connection, or null if there is no single client. This object's memory is charged to that
     * client.
     */
    default @Nullable Channel clientChannel() {
        return null;
    }

    /**
     * Returns the estimated heap use; see {@link Footprint}. Any growth must also be {@linkplain MemoryLedger#charge
     * charged}.
     */
    default long heapBytes() {
        Channel channel = clientChannel();
        return channel == null ? 0 : Footprint.of(channel);
    }

    /**
     * Returns the memory used by the buffers queued in both directions. Each buffer counts with its full capacity.
     * Otherwise a peer could tie up memory unnoticed in many nearly empty buffers.
     */
    default long heldBytes() {
        return 0;
    }

    /** Calls {@code action} for each endpoint connection that currently serves only this client connection. */
    default void forEachEndpoint(Consumer<Channel> action) {}

    /**
     * Returns how many bytes were stuck in kernel buffers at the last sweep. This covers the client's socket and the
     * endpoint sockets that {@link #forEachEndpoint} visits.
     */
    default long kernelBytes() {
        KernelBacklog backlog = KernelBacklog.of(clientChannel());
        return backlog == null ? 0 : backlog.stuckBytes();
    }

    /**
     * Returns a counter for detecting stalled connections. It grows by the number of bytes forwarded. It may also fall
     * when more data is queued, so only an increase means progress.
     */
    default long progressMark() {
        return 0;
    }

    /**
     * Returns whether a request or session is in progress, which closing the connection would abort. A request counts
     * only once its head has arrived completely.
     */
    default boolean isBusy() {
        return false;
    }

    /**
     * Closes the connection and releases its buffers immediately. Afterwards this object either holds no memory or is
     * no longer swept.
     */
    default void evict() {
        abort();
    }
}
