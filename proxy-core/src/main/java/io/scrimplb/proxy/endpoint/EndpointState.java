package io.scrimplb.proxy.endpoint;

import io.scrimplb.proxy.health.ConnectAttemptDelay;
import io.scrimplb.proxy.health.EndpointHealth;
import io.scrimplb.proxy.spec.Capacity;
import io.scrimplb.proxy.spec.LocalEndpoint;
import io.scrimplb.proxy.telemetry.EndpointCounters;
import io.scrimplb.proxy.telemetry.ResourceUse;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** The mutable state of an endpoint: its load, health and counters. Thread-safe. */
public final class EndpointState {
    /**
     * Minimum interval between log messages about an endpoint, so that an intermittent fault is not logged on every
     * attempt.
     */
    static final long FAULT_QUIET_NANOS = 60_000_000_000L;

    /**
     * How long to distrust an endpoint that has sent bytes past the end of a response. During this time, clients do not
     * share connections to the endpoint.
     */
    public static final Duration SURPLUS_MEMORY = Duration.ofHours(1);

    /**
     * A connect delay below this threshold is not due to packet loss. TCP waits about a second before it resends a lost
     * SYN (RFC 6298, 2.1).
     */
    private static final long LOST_PACKET_NANOS = 800_000_000L;

    private final EndpointHealth health;
    private final ConnectAttemptDelay connectDelay = new ConnectAttemptDelay();
    private final ResponseTime responseTime = new ResponseTime();
    private volatile boolean http1Only;
    private volatile @Nullable ExpectedUse expectedUse;
    private volatile @Nullable EndpointLoad load;
    private final EndpointCounters counters;
    private final AtomicInteger inFlight = new AtomicInteger();
    private final AtomicInteger streams = new AtomicInteger();
    private final AtomicLong faultLoggedNanos = new AtomicLong(System.nanoTime() - FAULT_QUIET_NANOS);

    /** The most recently logged fault. Cleared by a successful connection. */
    private volatile String fault = "";

    /**
     * The {@link System#nanoTime()} at which the endpoint last sent extra bytes beyond the end of a response, or 0 if
     * it never did.
     */
    private volatile long surplusNanos;

    private volatile boolean retired;
    private volatile boolean offersConnectionLogin;
    private volatile @Nullable SlowStart slowStart;

    private final @Nullable LocalEndpoint local;

    public EndpointState(EndpointCounters counters, @Nullable LocalEndpoint local) {
        this(counters, local, System::nanoTime);
    }

    /** @param clock the clock of the event loops */
    public EndpointState(EndpointCounters counters, @Nullable LocalEndpoint local, LongSupplier clock) {
        this.health = new EndpointHealth(clock);
        this.counters = counters;
        this.local = local;
    }

    /**
     * Returns the in-process handler or Unix socket that serves this endpoint, or null if the endpoint is reached over
     * the network.
     */
    public @Nullable LocalEndpoint local() {
        return local;
    }

    public EndpointCounters counters() {
        return counters;
    }

    public EndpointHealth health() {
        return health;
    }

    public ResponseTime responseTime() {
        return responseTime;
    }

    /** Returns the endpoint's slow-start period, or null if it is not in slow start. */
    public @Nullable SlowStart slowStart() {
        return slowStart;
    }

    public void setSlowStart(@Nullable SlowStart begun) {
        slowStart = begun;
    }

    /**
     * Returns the load most recently reported by the member, or null if there is no report. The report may have
     * expired.
     */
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

    /** Sets the size of a server that reports no load. Its load is then estimated from its requests alone. */
    public void setCapacity(Optional<Capacity> capacity) {
        EndpointLoad known = load;
        if (known == null || known.reportedNanos() == EndpointLoad.DECLARED) {
            load = capacity.map(size -> new EndpointLoad(0, size.cores(), 0, size.memoryBytes(), EndpointLoad.DECLARED))
                    .orElse(null);
        }
    }

    /**
     * Returns the estimated CPU and memory use of the requests in flight. Returns null until {@link #countUse} has
     * enabled the estimate.
     */
    public @Nullable ExpectedUse expectedUse() {
        return expectedUse;
    }

    /** Returns the present estimate, or empty if none is kept or the last report has expired. */
    public Optional<ResourceUse> resourceUse(long nowNanos) {
        EndpointLoad reported = load;
        ExpectedUse expected = expectedUse;
        if (reported == null || expected == null || !reported.isCurrent(nowNanos)) {
            return Optional.empty();
        }
        return Optional.of(new ResourceUse(
                expected.cpu(reported.cpu(), reported.cores()),
                reported.cores(),
                expected.memory(reported.memory(), reported.memoryBytes()),
                reported.memoryBytes()));
    }

    /**
     * Starts estimating the CPU and memory that this endpoint's requests use. This is off by default to save memory:
     * few balancing policies need the estimate, and there may be thousands of endpoints.
     */
    public synchronized void countUse() {
        if (expectedUse == null) {
            expectedUse = new ExpectedUse();
        }
    }

    /** Returns the number of requests and sessions that this endpoint is currently handling, across all event loops. */
    public int inFlight() {
        return inFlight.get();
    }

    /** Counts a request or session that was assigned to this endpoint, and returns how many are now in flight. */
    public int attemptBegun() {
        return inFlight.incrementAndGet();
    }

    public void attemptEnded() {
        inFlight.decrementAndGet();
    }

    /** Returns how many of the requests in flight are long-lived streams, such as WebSockets. */
    public int streams() {
        return streams.get();
    }

    /**
     * Updates the number of long-lived streams, such as WebSockets. Pass 1 when a request turns into a stream, and -1
     * just before the stream ends.
     */
    public void addStreams(int change) {
        streams.addAndGet(change);
        counters.addStreams(change);
    }

    /**
     * Returns the endpoint's adaptive connect delay. If connecting takes longer than this delay, the proxy may try
     * another endpoint.
     */
    public ConnectAttemptDelay connectDelay() {
        return connectDelay;
    }

    /**
     * Records that a connection was established and its TLS handshake, if any, succeeded. Marks the endpoint as
     * reachable. Also forgets the last logged fault, so that a recurrence is not suppressed as a duplicate.
     *
     * @param nowNanos the current {@link System#nanoTime()}
     */
    public void connected(long nowNanos) {
        if (health.ejection().isUnreachable()) {
            health.prepareReturn(nowNanos);
        }
        long slowNanos = health.ejection().slowNanos(nowNanos);
        if (health.ejection().connected(nowNanos) && slowNanos > 0 && slowNanos < LOST_PACKET_NANOS) {
            // The connection succeeded just after we declared the endpoint unreachable. The endpoint is probably just
            // far away, so allow more time to connect in the future.
            connectDelay.connected(connectDelay.nanos() + slowNanos);
        }
        if (!fault.isEmpty()) {
            fault = "";
        }
    }

    /**
     * Returns whether a fault should be logged. Only new faults are logged, at most once a minute.
     *
     * @param nowNanos the current {@link System#nanoTime()}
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
     * Records that the endpoint misbehaved by sending extra bytes after the end of a response. Do not call this for an
     * early response, that is, one that ended before the proxy had sent the whole request.
     *
     * @param nowNanos the current {@link System#nanoTime()}
     */
    public void recordSurplus(long nowNanos) {
        surplusNanos = nowNanos;
    }

    /**
     * Returns whether the endpoint has recently sent extra bytes after the end of a response. Such bytes could be
     * mistaken for the response to another client's request, so the endpoint's connections must not be shared between
     * clients.
     *
     * @param nowNanos the current {@link System#nanoTime()}
     * @see #SURPLUS_MEMORY
     */
    public boolean sendsSurplus(long nowNanos) {
        long last = surplusNanos;
        return last != 0 && nowNanos - last < SURPLUS_MEMORY.toNanos();
    }

    /** Records that the endpoint has asked for NTLM or Negotiate, which log a whole connection in. */
    public void recordConnectionLogin() {
        offersConnectionLogin = true;
    }

    public boolean offersConnectionLogin() {
        return offersConnectionLogin;
    }

    /** Returns whether the endpoint declined HTTP/2 in the last TLS handshake that offered it. */
    public boolean http1Only() {
        return http1Only;
    }

    public void setHttp1Only(boolean agreed) {
        http1Only = agreed;
    }

    /**
     * Returns whether the endpoint has been removed from the proxy's configuration. Requests in flight may finish, but
     * idle connections are closed.
     */
    public boolean retired() {
        return retired;
    }

    public void retire() {
        retired = true;
    }
}
