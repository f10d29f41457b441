package io.scrimplb.proxy.endpoint;

import io.scrimplb.proxy.health.BlockedWorkerDetector;
import io.scrimplb.proxy.health.ConnectAttemptDelay;
import io.scrimplb.proxy.health.EndpointHealth;
import io.scrimplb.proxy.telemetry.EndpointCounters;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** What the proxy knows about an endpoint: its load, its health and its counters. Thread-safe. */
public final class EndpointState {
    /** Least time between two log lines about an endpoint. Without it, a fault that comes and goes would be logged at each attempt. */
    static final long FAULT_QUIET_NANOS = 60_000_000_000L;

    /** How long the connections to an endpoint are not reused after it last sent surplus bytes. */
    public static final Duration SURPLUS_MEMORY = Duration.ofHours(1);

    /** A connection whose first packet was lost takes longer than this (RFC 6298, 2.1). */
    private static final long LOST_PACKET_NANOS = 800_000_000L;

    private final EndpointHealth health = new EndpointHealth();
    private final ConnectAttemptDelay connectPatience = new ConnectAttemptDelay();
    private final ResponseTime responseTime = new ResponseTime();
    private final BlockedWorkerDetector blockedWorker = new BlockedWorkerDetector();
    private volatile boolean http1Only;
    private volatile @Nullable ExpectedUse expectedUse;
    private volatile @Nullable EndpointLoad load;
    private final EndpointCounters counters;
    private final AtomicInteger inFlight = new AtomicInteger();
    private final AtomicInteger streams = new AtomicInteger();
    private final AtomicLong faultLoggedNanos = new AtomicLong(System.nanoTime() - FAULT_QUIET_NANOS);

    /** The fault that was logged last; empty after a successful connect. */
    private volatile String fault = "";

    /** When it last sent surplus bytes, as {@link System#nanoTime()}; 0 for never. */
    private volatile long surplusNanos;

    private volatile boolean retired;
    private volatile @Nullable SlowStart slowStart;

    public EndpointState(EndpointCounters counters) {
        this.counters = counters;
    }

    public EndpointCounters counters() {
        return counters;
    }

    /** Whether it is fit for requests. */
    public EndpointHealth health() {
        return health;
    }

    /** Whether idle connections keep it from serving others. */
    public BlockedWorkerDetector blockedWorker() {
        return blockedWorker;
    }

    /** How quickly it answers. */
    public ResponseTime responseTime() {
        return responseTime;
    }

    /** The time in which it gets less than its share of the requests; null before and after. */
    public @Nullable SlowStart slowStart() {
        return slowStart;
    }

    public void slowStart(@Nullable SlowStart begun) {
        slowStart = begun;
    }

    /** The last load that its member reported; null if there was none. May be too old to use. */
    public @Nullable EndpointLoad load() {
        return load;
    }

    public void load(EndpointLoad reported) {
        ExpectedUse counted = expectedUse;
        if (counted != null) {
            counted.reported();
        }
        load = reported;
    }

    /** What its requests in flight need; null unless {@link #countUse} was called. */
    public @Nullable ExpectedUse expectedUse() {
        return expectedUse;
    }

    /** Begins to count what requests need. Only some policies ask for it, and there may be 100,000 endpoints. */
    public synchronized void countUse() {
        if (expectedUse == null) {
            expectedUse = new ExpectedUse();
        }
    }

    /** Current attempts on all event loops. */
    public int inFlight() {
        return inFlight.get();
    }

    /** Returns the number of current attempts, this one included. */
    public int attemptBegun() {
        return inFlight.incrementAndGet();
    }

    public void attemptEnded() {
        inFlight.decrementAndGet();
    }

    /** Those of the current attempts that last, such as WebSockets. */
    public int streams() {
        return streams.get();
    }

    /** A current attempt has become a stream (1), or such a one is about to end (-1). */
    public void streams(int change) {
        streams.addAndGet(change);
        counters.streams(change);
    }

    /** How long to wait for a connection before another endpoint is tried. */
    public ConnectAttemptDelay connectPatience() {
        return connectPatience;
    }

    /**
     * A connection was made, its TLS handshake included. So the endpoint can be reached, and a fault that comes back is news.
     *
     * @param nowNanos as {@link System#nanoTime()}
     */
    public void connected(long nowNanos) {
        if (health.ejection().isUnreachable()) {
            health.returns(nowNanos);
        }
        long slowNanos = health.ejection().slowNanos(nowNanos);
        if (health.ejection().connected(nowNanos) && slowNanos > 0 && slowNanos < LOST_PACKET_NANOS) {
            // It is only far away. Another endpoint may always be quicker, so nobody else would learn that.
            connectPatience.connected(connectPatience.nanos() + slowNanos);
        }
        if (!fault.isEmpty()) {
            fault = "";
        }
    }

    /**
     * Whether to log a fault that the user has to fix. Logs each new fault, once a minute at most.
     *
     * @param nowNanos as {@link System#nanoTime()}
     */
    public boolean shouldLogFault(String newFault, long nowNanos) {
        long before = faultLoggedNanos.get();
        if (newFault.equals(fault)
                || nowNanos - before < FAULT_QUIET_NANOS
                || !faultLoggedNanos.compareAndSet(before, nowNanos)) {
            return false;
        }
        fault = newFault;
        return true;
    }

    /**
     * Notes that the endpoint has sent surplus bytes: bytes after the end of its response to a request that it had received completely.
     *
     * @param nowNanos as {@link System#nanoTime()}
     */
    public void recordSurplus(long nowNanos) {
        surplusNanos = nowNanos;
    }

    /**
     * Returns whether the endpoint has sent surplus bytes within the last {@link #SURPLUS_MEMORY}. Its connections are
     * then not shared between clients, because further surplus bytes might arrive so late that they look like the next
     * response.
     *
     * @param nowNanos as {@link System#nanoTime()}
     */
    public boolean sendsSurplus(long nowNanos) {
        long last = surplusNanos;
        return last != 0 && nowNanos - last < SURPLUS_MEMORY.toNanos();
    }

    /** Whether the endpoint did not accept HTTP/2 in the last TLS handshake that offered it. */
    public boolean http1Only() {
        return http1Only;
    }

    public void http1Only(boolean agreed) {
        http1Only = agreed;
    }

    /** Whether the endpoint was removed from the spec. Current exchanges may finish, but idle connections are closed. */
    public boolean retired() {
        return retired;
    }

    public void retire() {
        retired = true;
    }
}
