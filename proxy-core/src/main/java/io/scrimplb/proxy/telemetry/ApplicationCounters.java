package io.scrimplb.proxy.telemetry;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Counts the usage, errors and retries of one application. Event loops write, any thread may read. */
public final class ApplicationCounters {
    private static final int CAUSES = ErrorCause.values().length;
    private static final int RETRIES = CAUSES;
    private static final int CACHE_OUTCOMES = CacheOutcome.values().length;

    private static final int REQUESTS = 0;
    private static final int FAILED = 1;
    private static final int BYTES_IN = 2;
    private static final int BYTES_OUT = 3;

    /** Minimum interval between log messages about the same fault. */
    static final long FAULT_QUIET_NANOS = 60_000_000_000L;

    private final String application;
    private final StripedCounters counters;

    /**
     * The request and byte counters. The much larger error counters are kept separately, so that they can be allocated
     * lazily.
     */
    private final StripedCounters usage;

    private final StripedCounters cacheOutcomes;

    /** The time at which each fault was last logged. Created lazily. */
    private volatile @Nullable Map<String, Long> loggedNanos;

    public ApplicationCounters(String application, int loops) {
        this.application = application;
        this.counters = StripedCounters.withRecent(loops, CAUSES + 1);
        this.usage = new StripedCounters(loops, BYTES_OUT + 1);
        this.cacheOutcomes = new StripedCounters(loops, CACHE_OUTCOMES);
    }

    public String application() {
        return application;
    }

    /** Counts an error. Must be called on the event loop with the given index. */
    public void countError(int loop, ErrorCause cause) {
        countError(loop, cause, System.nanoTime());
    }

    /** @param nowNanos the current {@link System#nanoTime()} */
    public void countError(int loop, ErrorCause cause, long nowNanos) {
        counters.mark(loop, nowNanos);
        counters.add(loop, cause.ordinal(), 1);
    }

    /**
     * Records that a request was retried on another endpoint.
     *
     * @param loop the index of the calling event loop
     */
    public void retry(int loop) {
        counters.add(loop, RETRIES, 1);
    }

    /**
     * Returns whether an application's fault should be logged. Each fault is logged at most once a minute.
     *
     * @param fault a constant string, since every distinct value is retained
     * @param nowNanos the current {@link System#nanoTime()}
     */
    public boolean shouldLogFault(String fault, long nowNanos) {
        Map<String, Long> logged = loggedNanos;
        if (logged == null) {
            logged = new ConcurrentHashMap<>();
            loggedNanos = logged;
        }
        Long before = logged.get(fault);
        if (before == null) {
            return logged.putIfAbsent(fault, nowNanos) == null;
        }
        return nowNanos - before >= FAULT_QUIET_NANOS && logged.replace(fault, before, nowNanos);
    }

    public long errors(ErrorCause cause) {
        return counters.sum(cause.ordinal());
    }

    public long retries() {
        return counters.sum(RETRIES);
    }

    /**
     * Returns the number of errors in the {@link RecentPeriod#RATE} window.
     *
     * @param nowNanos the current {@link System#nanoTime()}
     */
    public long recentErrors(ErrorCause cause, long nowNanos) {
        return counters.recent(cause.ordinal(), nowNanos);
    }

    /** Counts a request or a raw connection. Must be called on the event loop with the given index. */
    public void request(int loop) {
        usage.add(loop, REQUESTS, 1);
    }

    /**
     * Records that a request, already counted in {@link #requests}, has failed. Must be called on the event loop with
     * the given index.
     */
    public void failed(int loop) {
        usage.add(loop, FAILED, 1);
    }

    /**
     * Counts bytes received from clients ({@code in}) and sent to them ({@code out}). Must be called on the event loop
     * with the given index.
     */
    public void transferred(int loop, long in, long out) {
        usage.add(loop, BYTES_IN, in);
        usage.add(loop, BYTES_OUT, out);
    }

    /**
     * Returns the number of client requests on all listeners, including long-running requests that are still in
     * progress.
     */
    public long requests() {
        return usage.sum(REQUESTS);
    }

    /** Counts what the cache did with a request. Must be called on the event loop with the given index. */
    public void countCacheOutcome(int loop, CacheOutcome outcome) {
        cacheOutcomes.add(loop, outcome.ordinal(), 1);
    }

    public long cacheOutcomes(CacheOutcome outcome) {
        return cacheOutcomes.sum(outcome.ordinal());
    }

    public long failedRequests() {
        return usage.sum(FAILED);
    }

    public long bytesIn() {
        return usage.sum(BYTES_IN);
    }

    public long bytesOut() {
        return usage.sum(BYTES_OUT);
    }
}
