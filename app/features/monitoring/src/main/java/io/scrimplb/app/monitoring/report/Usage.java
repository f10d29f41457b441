package io.scrimplb.app.monitoring.report;

import com.fasterxml.jackson.annotation.JsonFormat;
import io.scrimplb.proxy.telemetry.ApplicationCounters;
import org.jspecify.annotations.Nullable;

/**
 * Exact traffic counts and availability of an application over a period.
 *
 * @param upSeconds the time with at least one usable endpoint
 * @param downSeconds the time without a usable endpoint. In a cluster with a single load balancer, the application also
 *     counts as down while that load balancer is not running
 */
@JsonFormat(shape = JsonFormat.Shape.ARRAY)
record Usage(long requests, long errors, long bytesIn, long bytesOut, long upSeconds, long downSeconds) {
    static final Usage NONE = new Usage(0, 0, 0, 0, 0, 0);
    static final int FIELDS = 6;

    /** Availability is reported in millionths, precise enough to show one second of downtime per week. */
    private static final long AVAILABILITY_PRECISION = 1_000_000;

    static Usage of(ApplicationCounters counters) {
        return new Usage(counters.requests(), counters.failedRequests(), counters.bytesIn(), counters.bytesOut(), 0, 0);
    }

    static Usage time(long upSeconds, long downSeconds) {
        return new Usage(0, 0, 0, 0, upSeconds, downSeconds);
    }

    /** Reads {@link #FIELDS} numbers in the order of {@link #toArray}. */
    static Usage of(long[] numbers, int at) {
        return new Usage(
                numbers[at], numbers[at + 1], numbers[at + 2], numbers[at + 3], numbers[at + 4], numbers[at + 5]);
    }

    long[] toArray() {
        return new long[] {requests, errors, bytesIn, bytesOut, upSeconds, downSeconds};
    }

    Usage plus(Usage other) {
        return new Usage(
                requests + other.requests,
                errors + other.errors,
                bytesIn + other.bytesIn,
                bytesOut + other.bytesOut,
                upSeconds + other.upSeconds,
                downSeconds + other.downSeconds);
    }

    /** Returns the traffic since an earlier reading of the same counters. */
    Usage since(Usage before) {
        return new Usage(
                requests - before.requests,
                errors - before.errors,
                bytesIn - before.bytesIn,
                bytesOut - before.bytesOut,
                0,
                0);
    }

    /**
     * Combines these figures with another load balancer's for the same period. Traffic is summed. The application is up
     * whenever any load balancer can serve it, so its uptime is estimated as the greater of the two uptimes.
     */
    Usage beside(Usage other) {
        long up = Math.max(upSeconds, other.upSeconds);
        long known = Math.max(upSeconds + downSeconds, other.upSeconds + other.downSeconds);
        return new Usage(
                requests + other.requests,
                errors + other.errors,
                bytesIn + other.bytesIn,
                bytesOut + other.bytesOut,
                up,
                known - up);
    }

    /** The figures in an API response. Availability is rounded down, so that 1 means no downtime at all. */
    record Shown(
            long requests,
            long errors,
            long bytesIn,
            long bytesOut,
            @Nullable Double availability) {}

    Shown shown() {
        long known = upSeconds + downSeconds;
        Double availability =
                known > 0 ? (double) (upSeconds * AVAILABILITY_PRECISION / known) / AVAILABILITY_PRECISION : null;
        return new Shown(requests, errors, bytesIn, bytesOut, availability);
    }
}
