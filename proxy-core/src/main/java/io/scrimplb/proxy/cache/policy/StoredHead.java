package io.scrimplb.proxy.cache.policy;

import io.scrimplb.proxy.http.HeaderEdit;
import io.scrimplb.proxy.http.HttpHeader;
import io.scrimplb.proxy.spec.CacheSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * The head of a stored response, with the rules for reusing it. Times are values of a monotonic clock in nanoseconds.
 *
 * @param statusLine the status code and its reason phrase
 * @param headers the headers to send, without {@code Age} and framing
 */
public record StoredHead(
        int status, String statusLine, List<HttpHeader> headers, Audience audience, Lifetime lifetime) {
    /** The estimated heap for one header, beyond its characters. */
    private static final int HEADER_BYTES = 130;

    /**
     * The requests that may get a response.
     *
     * @param selector see {@link CacheRequest#selector}
     * @param vary the lower-case names of the request headers that select the response (4.1)
     * @param variant see {@link CacheRequest#variant}
     * @param isShared whether the application has marked the response for everybody, with a positive lifetime
     */
    public record Audience(String selector, List<String> vary, String variant, boolean isShared) {
        /** Returns whether the response was stored under the request's own key. */
        public boolean hasKeyOf(CacheRequest request) {
            return selector.equals(request.selector()) && variant.equals(request.variant(vary));
        }

        public boolean includes(CacheRequest request) {
            if (!request.isPersonal()) {
                return hasKeyOf(request);
            }
            return isShared
                    && (selector.equals(request.plainSelector()) || selector.equals(request.selector()))
                    && variant.equals(request.variant(vary));
        }
    }

    /**
     * The times at which a response may be used.
     *
     * @param bornNanos when its age was zero (4.2.3)
     * @param freshNanos its freshness lifetime (4.2.1)
     * @param mayBeStale whether it may be served after that (4.2.4)
     * @param whileRevalidateNanos the argument of {@code stale-while-revalidate} (RFC 5861, 3)
     * @param ifErrorNanos the argument of {@code stale-if-error} (RFC 5861, 4)
     * @param isInvalidated whether an unsafe request may have changed the resource (4.4)
     */
    public record Lifetime(
            long bornNanos,
            long freshNanos,
            boolean mayBeStale,
            long whileRevalidateNanos,
            long ifErrorNanos,
            boolean isInvalidated) {
        /** A copy that has expired longer ago is not served merely because a quick refresh is under way. */
        private static final long RECENT_NANOS = TimeUnit.MINUTES.toNanos(1);

        private static final long LAST_COPY_NANOS = CacheSpec.LAST_COPY.toNanos();

        public long ageSeconds(long nowNanos) {
            return TimeUnit.NANOSECONDS.toSeconds(Math.max(0, nowNanos - bornNanos));
        }

        /** Returns the remaining freshness, which is negative for a stale response. */
        public long ttlSeconds(long nowNanos) {
            return TimeUnit.NANOSECONDS.toSeconds(freshNanos) - ageSeconds(nowNanos);
        }

        private long staleNanos(long nowNanos) {
            return Math.max(0, nowNanos - bornNanos) - freshNanos;
        }

        public boolean isFresh(long nowNanos) {
            return !isInvalidated && staleNanos(nowNanos) < 0;
        }

        /** Returns a lifetime that is over, except while the application does not answer. */
        public Lifetime invalidated() {
            return new Lifetime(bornNanos, freshNanos, mayBeStale, whileRevalidateNanos, ifErrorNanos, true);
        }

        /** Returns whether each request has to ask the application itself, so that requests cannot share a fetch. */
        public boolean isZero() {
            return freshNanos == 0;
        }

        /** Returns whether the response may be served while another request refreshes it. */
        public boolean coversRefresh(long nowNanos) {
            return mayBeStale && !isInvalidated && staleNanos(nowNanos) < RECENT_NANOS;
        }

        /** Returns whether even the request that starts the refresh need not wait for it. */
        public boolean allowsBackgroundRefresh(long nowNanos) {
            return mayBeStale && !isInvalidated && staleNanos(nowNanos) < whileRevalidateNanos;
        }

        /** Returns whether the response may be served while the application is away. */
        public boolean coversOutage(long nowNanos) {
            return mayBeStale && staleNanos(nowNanos) < LAST_COPY_NANOS;
        }

        /** Returns whether the response may be served in place of one with this status. A gateway's error means "away". */
        public boolean coversStatus(int status, long nowNanos) {
            boolean isGatewayError = status >= 502 && status <= 504;
            return coversOutage(nowNanos) && (isGatewayError || (status == 500 && staleNanos(nowNanos) < ifErrorNanos));
        }

        /** Returns for how much longer the response is worth keeping. */
        public long keptNanos(long nowNanos) {
            return LAST_COPY_NANOS - staleNanos(nowNanos);
        }
    }

    /** Returns the headers that ask the application whether the response is still current (4.3.1). */
    public List<HeaderEdit> validators() {
        List<HeaderEdit> conditions = new ArrayList<>(2);
        if (status == 200) {
            header("ETag").ifPresent(tag -> conditions.add(HeaderEdit.set("If-None-Match", tag)));
            header("Last-Modified").ifPresent(time -> conditions.add(HeaderEdit.set("If-Modified-Since", time)));
        }
        return conditions;
    }

    /** Returns this head for only those requests that also agree with its own request in the named headers. */
    public StoredHead varyingAlsoWith(List<String> names, CacheRequest own) {
        List<String> all = Stream.concat(audience.vary.stream(), names.stream())
                .distinct()
                .sorted()
                .toList();
        return new StoredHead(
                status,
                statusLine,
                headers,
                new Audience(audience.selector, all, own.variant(all), audience.isShared),
                lifetime);
    }

    public StoredHead withLifetime(Lifetime other) {
        return new StoredHead(status, statusLine, headers, audience, other);
    }

    Optional<String> header(String name) {
        return HttpHeader.first(headers, name);
    }

    /** Returns the estimated heap use. */
    public long bytes() {
        long bytes = (long) audience.selector.length() + audience.variant.length();
        for (HttpHeader header : headers) {
            // The text is kept a second time, ready to be sent.
            bytes +=
                    HEADER_BYTES + 2L * (header.name().length() + header.value().length());
        }
        return bytes;
    }
}
