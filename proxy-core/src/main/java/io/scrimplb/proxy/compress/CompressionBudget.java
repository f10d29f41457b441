package io.scrimplb.proxy.compress;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Limits the CPU time and memory used for compression on one event loop, both in total and per tenant. Times are in
 * nanoseconds on the caller's clock. Not thread-safe.
 */
final class CompressionBudget {

    /** Limits compression to half of a loop's time on average, leaving the rest for forwarding requests. */
    private static final int TIME_PART = 2;

    private static final int TIME_PART_OF_TENANT = 8;

    /**
     * Maximum amount of unused CPU time that an event loop can save up for a later burst of compression. A single
     * tenant can save up half as much.
     */
    static final long BURST_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * The size that the {@code tenants} map must reach before the entries of idle tenants are removed. A smaller map is
     * not worth cleaning up.
     */
    private static final int FEW_TENANTS = 64;

    private final LongSupplier memoryLimit;
    private final Account all;
    private final Map<String, Account> tenants = new HashMap<>();

    /**
     * The compression budget of one tenant or of the whole event loop. It tracks the CPU time left, as a token bucket,
     * and the memory in use.
     */
    private static final class Account {
        private final int timePart;
        private final long burstNanos;
        private long savedNanos;
        private long updatedNanos;
        private long heldBytes;

        Account(int timePart, long burstNanos, long nowNanos) {
            this.timePart = timePart;
            this.burstNanos = burstNanos;
            this.savedNanos = burstNanos;
            this.updatedNanos = nowNanos;
        }

        long saved(long nowNanos) {
            savedNanos = Math.min(burstNanos, savedNanos + (nowNanos - updatedNanos) / timePart);
            updatedNanos = nowNanos;
            return savedNanos;
        }

        /**
         * Returns whether a compressor may allocate {@code bytes} of memory. One compressor is always allowed, however
         * small the limit.
         */
        boolean fits(long bytes, long limit) {
            return heldBytes == 0 || heldBytes + bytes <= limit;
        }
    }

    /** @param memoryLimit supplies the current limit, in bytes, for all compressors together */
    CompressionBudget(LongSupplier memoryLimit, long nowNanos) {
        this.memoryLimit = memoryLimit;
        this.all = new Account(TIME_PART, BURST_NANOS, nowNanos);
    }

    /**
     * Returns whether CPU time is available for compressing a response. The last quarter of the shared budget is
     * reserved for the operator. Each tenant also has an individual limit.
     *
     * @param tenant the application's tenant, or an empty string for the operator
     */
    boolean hasTime(String tenant, long nowNanos) {
        long saved = all.saved(nowNanos);
        return tenant.isEmpty()
                ? saved > 0
                : saved > BURST_NANOS / 4 && account(tenant, nowNanos).saved(nowNanos) > 0;
    }

    void spend(String tenant, long nanos, long nowNanos) {
        all.savedNanos = all.saved(nowNanos) - nanos;
        if (!tenant.isEmpty()) {
            Account own = account(tenant, nowNanos);
            own.savedNanos = own.saved(nowNanos) - nanos;
        }
    }

    /**
     * Tries to reserve memory for a compressor, and returns whether it succeeded. A single tenant may use at most half
     * of the memory limit. The last quarter of the limit is available only to the operator's own applications.
     */
    boolean reserve(String tenant, long bytes, long nowNanos) {
        long limit = memoryLimit.getAsLong();
        boolean fits = tenant.isEmpty()
                ? all.fits(bytes, limit)
                : all.fits(bytes, limit / 4 * 3) && account(tenant, nowNanos).fits(bytes, limit / 2);
        if (fits) {
            hold(tenant, bytes, nowNanos);
        }
        return fits;
    }

    void release(String tenant, long bytes, long nowNanos) {
        hold(tenant, -bytes, nowNanos);
    }

    private void hold(String tenant, long bytes, long nowNanos) {
        all.heldBytes += bytes;
        if (!tenant.isEmpty()) {
            account(tenant, nowNanos).heldBytes += bytes;
        }
    }

    private Account account(String tenant, long nowNanos) {
        Account known = tenants.get(tenant);
        if (known == null) {
            if (tenants.size() >= FEW_TENANTS) {
                tenants.values().removeIf(one -> one.heldBytes == 0 && one.saved(nowNanos) == one.burstNanos);
            }
            known = new Account(TIME_PART_OF_TENANT, BURST_NANOS / 2, nowNanos);
            tenants.put(tenant, known);
        }
        return known;
    }
}
