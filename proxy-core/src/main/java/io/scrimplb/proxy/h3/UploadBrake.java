package io.scrimplb.proxy.h3;

import java.net.SocketAddress;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Slows down uploads that their application does not read, before they exhaust the memory budget. Runs on one event
 * loop.
 *
 * <p>Flow control is not enough, because quiche widens a distant client's window to as much as 16 MB and Netty has no
 * setting to limit it. Dropping datagrams makes the client slow down and send the data again later.
 */
final class UploadBrake {
    /** The fraction of the buffer budget from which datagrams are dropped. */
    static final double FROM_UTILIZATION = 0.4;

    /** Each client may still send one large datagram in this time, so that its connection stays alive. */
    static final long PERIOD_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** Datagrams up to this size always pass, because they carry the acknowledgements for downloads. */
    static final int SMALL_BYTES = 256;

    private final Supplier<Set<SocketAddress>> backlogged;
    private final Set<SocketAddress> passed = new HashSet<>();
    private Set<SocketAddress> slowed = Set.of();
    private long periodEndNanos;

    /** @param backlogged supplies the clients with much unread data that waits for an application */
    UploadBrake(Supplier<Set<SocketAddress>> backlogged, long nowNanos) {
        this.backlogged = backlogged;
        this.periodEndNanos = nowNanos;
    }

    /** @param utilization the fraction of the buffer budget that is in use */
    boolean drops(SocketAddress sender, int bytes, double utilization, long nowNanos) {
        if (utilization < FROM_UTILIZATION || bytes <= SMALL_BYTES) {
            return false;
        }
        if (nowNanos - periodEndNanos >= 0) {
            periodEndNanos = nowNanos + PERIOD_NANOS;
            slowed = backlogged.get();
            passed.clear();
        }
        return slowed.contains(sender) && !passed.add(sender);
    }
}
