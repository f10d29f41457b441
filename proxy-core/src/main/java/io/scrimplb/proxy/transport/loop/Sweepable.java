package io.scrimplb.proxy.transport.loop;

import io.netty.channel.Channel;
import io.scrimplb.proxy.transport.address.ClientAddresses;
import java.net.InetAddress;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * An object with timeouts, usually a client connection. The event loop checks all such objects a few times a second, in
 * a "sweep". Sweeping is cheaper than a timer per request, and precise enough for a proxy. Channel handlers extend
 * {@link SweepableHandler}.
 *
 * <p>The object also reports how much of the {@link MemoryBudget} it uses. For a client connection, the figure includes
 * requests in progress and their endpoint connections.
 */
public interface Sweepable {
    /**
     * The value of {@link #sweepIndex()} for an object that is not registered for periodic checks. New objects start
     * with this value.
     */
    int NOT_SWEPT = -1;

    /**
     * Checks this object's timeouts. Called periodically. The object may close and unregister itself during the call.
     */
    void sweep(long nowNanos);

    /**
     * Closes this object once its requests have finished. A new connection may wait briefly for its first request, and
     * then close in {@link #sweep}.
     *
     * <p>Implementations must ignore the call unless the proxy is stopping or their own listener has closed.
     */
    void drain();

    /** Closes immediately, because the event loops are stopping or the client is banned. */
    void abort();

    /**
     * Aborts only the traffic of banned clients. This applies to objects that serve several clients, such as a
     * connection from a trusted proxy or a UDP port.
     */
    default void endForwarded(Predicate<InetAddress> banned) {}

    /** Returns this object's index in the event loop's list of objects to sweep. For use by the event loop only. */
    int sweepIndex();

    void sweepIndex(int index);

    /**
     * Returns the connection of the client that is charged for this object's memory. Null if the object does not belong
     * to one particular client.
     */
    default @Nullable Channel clientChannel() {
        return null;
    }

    /** Returns the key under which the memory of several objects is added up to find the largest holder. */
    default Object memoryOwner() {
        return ClientAddresses.memoryOwner(clientChannel());
    }

    /** Describes the client for a log line. */
    default String clientText() {
        Channel channel = clientChannel();
        return channel == null
                ? "an unknown client"
                : ClientAddresses.of(channel).clientText();
    }

    /**
     * Returns this object's estimated heap use; see {@link Footprint}. Whenever that use grows, the implementation must
     * also report the increase by calling {@link MemoryLedger#charge}.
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

    /**
     * Estimates the socket buffers that this object's stalled transfers fill. A transfer is stalled while the proxy has
     * stopped reading from the sender because the receiver is slower. See {@link Footprint#ofStalled}.
     */
    default long stalledBytes() {
        return 0;
    }

    /**
     * Returns a value that callers compare over time to detect a stalled connection. Forwarding data raises the value,
     * whereas queueing more data may lower it. Only an increase therefore counts as progress.
     */
    default long progressMark() {
        return 0;
    }

    /**
     * Returns whether closing the connection would abort a request or session. A request whose head is still incomplete
     * does not count.
     */
    default boolean isBusy() {
        return false;
    }

    /**
     * Closes the connection and frees its buffers immediately. By the time this method returns, the object must either
     * have unregistered from the event loop or report zero memory use.
     */
    default void evict() {
        abort();
    }
}
