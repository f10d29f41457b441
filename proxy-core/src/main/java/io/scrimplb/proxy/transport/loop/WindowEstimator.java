package io.scrimplb.proxy.transport.loop;

import io.scrimplb.proxy.transport.address.ClientAddresses;
import java.util.concurrent.TimeUnit;

/**
 * Sizes the receive window of an HTTP/2 stream or a tunnel stream. As in gRPC, the goal is twice the bandwidth-delay
 * product. Everything above the initial size is borrowed from a {@link WindowLender}.
 *
 * <p>Bandwidth and delay are measured in <em>rounds</em>. A round ends when the sender exceeds the credit that it had
 * when the round began. It cannot do so before a window update has reached it, so a round lasts at least one round
 * trip. No PING is involved: a peer that answers late lowers its measured bandwidth by as much as it raises its
 * delay, and its window grows only by the amount of data that the reader has consumed.
 *
 * <p>The shortest round is taken as the round-trip time. When that value is old, or throughput falls, it is measured
 * again. A generous window lengthens the rounds, so the window is reduced for this one round, the <em>probe</em>. BBR
 * refreshes its round-trip time in the same way.
 *
 * <p>Times are {@link System#nanoTime()} values. Not thread-safe.
 */
public final class WindowEstimator {
    /** The largest window. It equals Linux's default limit for a TCP send buffer, and carries 330 Mbit/s at 100 ms. */
    public static final int MAX_BYTES = 4 * 1024 * 1024;

    /** A transfer that receives less than its initial window in this time has paused, and loses its larger window. */
    public static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(1_500);

    /** Shorter rounds are rounded up, to allow for thread scheduling delays. */
    private static final long MIN_ROUND_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    /** The longest round trip that is believed, which is that of a geostationary satellite link. */
    private static final long MAX_ROUND_TRIP_NANOS = TimeUnit.MILLISECONDS.toNanos(700);

    /** The round-trip time expires if this many consecutive rounds have taken significantly longer. */
    private static final int MAX_AGE_ROUNDS = 16;

    /** The round-trip time also expires after this many consecutive rounds with significantly lower throughput. */
    private static final int MAX_SLOW_ROUNDS = 2;

    /** Throughput counts as rising until this many consecutive rounds have brought no significant increase. */
    private static final int MAX_FLAT_ROUNDS = 3;

    /** Measurements that differ by less than this factor are considered equal. */
    private static final double SIGNIFICANT = 1.3;

    /** The window as a multiple of the bandwidth-delay product. */
    private static final double GAIN = 2;

    /** The multiple while throughput is rising, when the measurement lags behind the window. */
    private static final double RISING_GAIN = 5;

    /** The multiple during a probe. */
    private static final double PROBE_GAIN = 0.8;

    private static final int UPDATES_PER_WINDOW = 32;
    private static final int MIN_UPDATE_BYTES = 32 * 1024;

    private final WindowLender lender;
    private final int initialBytes;
    private long client;
    private int borrowedBytes;
    private int windowBytes;
    private int targetBytes;
    private int waitingBytes;
    private long progressNanos;
    private int bytesSinceProgress;
    private boolean closed;

    /** The sender's credit when the current round began, or -1 if no round has begun. */
    private int roundCreditBytes;

    private long roundBytes;
    private long roundBeganNanos;
    private long roundTripNanos;

    /** The highest throughput since the last probe began. */
    private double bytesPerNano;

    private int ageRounds;
    private int slowRounds;
    private int flatRounds;

    /** The reduced window during a probe, or 0 at other times. */
    private int probeBytes;

    /** @param client the {@linkplain ClientAddresses#clientKey client} whose share of the memory is used */
    public WindowEstimator(WindowLender lender, long client, int initialBytes) {
        this.lender = lender;
        this.client = client;
        this.initialBytes = initialBytes;
        restart();
    }

    private void restart() {
        windowBytes = initialBytes;
        targetBytes = clamp(RISING_GAIN * initialBytes);
        roundCreditBytes = -1;
        roundTripNanos = MAX_ROUND_TRIP_NANOS;
        bytesPerNano = 0;
        probeBytes = 0;
    }

    /** Returns the size of the window, which limits the sum of the sender's credit and the unconsumed data. */
    public int bytes() {
        return probeBytes > 0 ? Math.min(probeBytes, windowBytes) : windowBytes;
    }

    /** Returns the smallest amount of credit for which a window update should be sent. */
    public int updateBytes() {
        return Math.min(bytes() / 4, Math.max(MIN_UPDATE_BYTES, bytes() / UPDATES_PER_WINDOW));
    }

    /** Returns the size of the loan, which also covers data left over from a time when the window was larger. */
    public int borrowedBytes() {
        return borrowedBytes;
    }

    /** Returns the number of bytes that have been received but not consumed. */
    public int waitingBytes() {
        return waitingBytes;
    }

    /**
     * Returns whether memory has run out while this stream holds much more data than its loan covers. This happens if a
     * sender pauses until the loan has been repaid, and then uses its old credit.
     */
    public boolean isOverdrawn() {
        return waitingBytes > 2 * initialBytes + borrowedBytes && lender.isExhausted();
    }

    /** Moves the loan to the share of the client that now uses the stream. */
    public void setClient(long next) {
        if (next != client && borrowedBytes > 0) {
            lender.add(client, -borrowedBytes);
            lender.add(next, borrowedBytes);
        }
        client = next;
    }

    /**
     * Records the arrival of data.
     *
     * @param creditBytes how much the sender may still send after this data
     */
    public void received(int bytes, int creditBytes, long nowNanos) {
        bytesSinceProgress += bytes;
        if (bytesSinceProgress >= initialBytes || roundCreditBytes < 0) {
            bytesSinceProgress = 0;
            progressNanos = nowNanos;
        }
        waitingBytes += bytes;
        roundBytes += bytes;
        // A probe is measured from the moment when the sender has used up its excess credit.
        boolean probeBegins = probeBytes > 0 && roundCreditBytes > probeBytes;
        if (roundCreditBytes >= 0 && !probeBegins) {
            if (roundBytes <= roundCreditBytes) {
                return;
            }
            endRound(Math.max(MIN_ROUND_NANOS, nowNanos - roundBeganNanos));
        }
        roundCreditBytes = Math.max(0, creditBytes);
        roundBytes = 0;
        roundBeganNanos = nowNanos;
    }

    private void endRound(long nanos) {
        double rate = (double) roundBytes / nanos;
        boolean probed = probeBytes > 0;
        flatRounds = rate > SIGNIFICANT * bytesPerNano ? 0 : Math.min(MAX_FLAT_ROUNDS, flatRounds + 1);
        probeBytes = 0;
        roundTripNanos = Math.min(nanos, probed ? MAX_ROUND_TRIP_NANOS : roundTripNanos);
        ageRounds = nanos > SIGNIFICANT * roundTripNanos ? ageRounds + 1 : 0;
        slowRounds = !probed && rate * SIGNIFICANT < bytesPerNano ? slowRounds + 1 : 0;
        bytesPerNano = Math.max(bytesPerNano, rate);
        double product = bytesPerNano * roundTripNanos;
        targetBytes = clamp((flatRounds < MAX_FLAT_ROUNDS ? RISING_GAIN : GAIN) * product);
        if (ageRounds >= MAX_AGE_ROUNDS || slowRounds >= MAX_SLOW_ROUNDS) {
            // If this round has confirmed the round-trip time, only the bandwidth is out of date.
            probeBytes = ageRounds == 0 ? 0 : clamp(PROBE_GAIN * Math.min(product, (double) roundBytes));
            bytesPerNano = rate;
            ageRounds = 0;
            slowRounds = 0;
        }
    }

    private int clamp(double bytes) {
        return (int) Math.max(initialBytes, Math.min(MAX_BYTES, bytes));
    }

    /**
     * Records that the reader has consumed data. The window grows by at most the same amount, so it can double in each
     * round trip, as TCP's congestion window does. The loan shrinks by at most that amount too, because the sender
     * keeps the credit that it already has.
     *
     * @param limitBytes the largest window that the caller has a use for
     */
    public void consumed(int bytes, long limitBytes) {
        waitingBytes -= bytes;
        resize(clamp((double) Math.min(limitBytes, Math.min(targetBytes, windowBytes + bytes))), borrowedBytes - bytes);
    }

    /**
     * Returns the window to its initial size if the transfer has paused, and repays the part of the loan that holds no
     * data. Call this periodically.
     */
    public void sweep(long nowNanos) {
        if (nowNanos - progressNanos >= PAUSE_NANOS) {
            restart();
            resize(initialBytes, 0);
        }
    }

    private void resize(int wantedBytes, int promisedBytes) {
        if (!closed && (wantedBytes > initialBytes || borrowedBytes > 0)) {
            int committedBytes = Math.max(0, Math.max(promisedBytes, waitingBytes - initialBytes));
            setLoan(lender.renew(client, borrowedBytes, wantedBytes - initialBytes, committedBytes));
            windowBytes = Math.min(wantedBytes, initialBytes + borrowedBytes);
        }
    }

    private void setLoan(int bytes) {
        int change = countedInitialBytes(bytes) - countedInitialBytes(borrowedBytes);
        if (change != 0) {
            lender.addInitialWindow(change);
        }
        borrowedBytes = bytes;
    }

    /**
     * A bulk transfer fills its initial window too, which adds up if there are hundreds. The small loan of a WebSocket
     * counts only a part of it, or quiet streams would leave nothing to lend.
     */
    private int countedInitialBytes(int loanBytes) {
        return Math.min(initialBytes, 4 * loanBytes);
    }

    /** Repays the loan. The window never grows again. May be called repeatedly. */
    public void close() {
        close(0);
    }

    /** Like {@link #close()}, but keeps the part of the loan that is needed for data that is still buffered. */
    public void close(int bufferedBytes) {
        closed = true;
        windowBytes = initialBytes;
        int repaidBytes = borrowedBytes - Math.max(0, bufferedBytes - initialBytes);
        if (repaidBytes > 0) {
            lender.add(client, -repaidBytes);
            setLoan(borrowedBytes - repaidBytes);
        }
    }
}
