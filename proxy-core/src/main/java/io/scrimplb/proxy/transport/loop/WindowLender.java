package io.scrimplb.proxy.transport.loop;

import io.scrimplb.proxy.transport.address.ClientAddresses;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Lends free buffer memory to flow-control windows. A window needs this backing because it fills up with data as soon
 * as its reader stops. Thread-safe.
 *
 * <p>Each limit is a fraction of the memory that the other borrowers have left, so something always remains for a new
 * transfer. Active transfers renew their loans regularly, and thereby converge on equal shares.
 */
public final class WindowLender {
    /** The fraction that one transfer may borrow of what the client's other transfers have left of its share. */
    private static final double TRANSFER_SHARE = 0.8;

    /** The fraction of the memory left by all other clients that one client's transfers may borrow together. */
    private static final double CLIENT_SHARE = 0.7;

    /**
     * A client may exceed its share as long as this fraction of all lendable memory, and at least one full window,
     * remains free for other clients.
     */
    private static final double RESERVE = 0.2;

    /** A client that has borrowed this fraction of all lendable memory receives only modest loans. */
    private static final double HEAVY_USE = 0.5;

    /** A modest loan as a fraction of all lendable memory. Several of them fit beside a client's paused transfers. */
    private static final double MODEST_LOAN = 0.125;

    /** A channel to an endpoint that borrows memory on behalf of the client that it currently serves. */
    public interface Borrower {
        /** Called on the channel's event loop with the {@linkplain ClientAddresses#clientKey client key}. */
        void borrowFor(long clientKey);
    }

    private final long limitBytes;
    private final LongSupplier usedBytes;
    private final Map<Long, Long> lentByClient = new HashMap<>();
    private long lentBytes;

    /** The part of the borrowers' initial windows that is expected to fill up together with their loans. */
    private final AtomicLong initialWindowBytes = new AtomicLong();

    /** @param usedBytes returns the buffer memory that is occupied by data, whether or not it was borrowed */
    public WindowLender(long limitBytes, LongSupplier usedBytes) {
        this.limitBytes = limitBytes;
        this.usedBytes = usedBytes;
    }

    /** Returns the sum of all loans. */
    public synchronized long lentBytes() {
        return lentBytes;
    }

    /** Returns whether data occupies all the memory that could be lent. */
    boolean isExhausted() {
        return usedBytes.getAsLong() >= limitBytes;
    }

    /**
     * Changes the size of a loan, and returns the new size. If memory has become scarce, the result can be smaller than
     * the current loan.
     *
     * @param client the {@linkplain ClientAddresses#clientKey client key}
     * @param committedBytes the amount that holds data or was promised to the sender, and cannot be taken back
     */
    synchronized int renew(long client, int currentBytes, int wantedBytes, int committedBytes) {
        long free = limitBytes - Math.max(lentBytes + initialWindowBytes.get(), usedBytes.getAsLong());
        long ofClient = lentByClient.getOrDefault(client, 0L);
        long ofOtherTransfers = ofClient - currentBytes;
        double leftOfShare = CLIENT_SHARE * (free + ofClient) - ofOtherTransfers;
        double spare = free + currentBytes - Math.max(WindowEstimator.MAX_BYTES, RESERVE * limitBytes);
        double largestLoan = Math.max(MODEST_LOAN * limitBytes, HEAVY_USE * limitBytes - ofOtherTransfers);
        double allowed = Math.min(largestLoan, TRANSFER_SHARE * Math.max(leftOfShare, spare));
        int granted = (int) Math.max(Math.min(currentBytes, committedBytes), Math.min(wantedBytes, allowed));
        add(client, granted - currentBytes);
        return granted;
    }

    /** Changes the memory that is kept free for initial windows. It belongs to no client's share. */
    void addInitialWindow(int bytes) {
        initialWindowBytes.addAndGet(bytes);
    }

    /** Adjusts a client's total without checking any limit. Used to repay a loan or to move it to another client. */
    synchronized void add(long client, int bytes) {
        lentBytes += bytes;
        long total = lentByClient.getOrDefault(client, 0L) + bytes;
        if (total == 0) {
            lentByClient.remove(client);
        } else {
            lentByClient.put(client, total);
        }
    }
}
