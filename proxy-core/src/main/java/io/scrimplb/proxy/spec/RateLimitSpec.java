package io.scrimplb.proxy.spec;

import java.time.Duration;

/**
 * Limits each client's request rate. Excess requests receive a 429 with {@code Retry-After}.
 *
 * <p>Clients are tracked in fixed-size tables, in which new clients evict old ones. Each tenant has a separate table,
 * so that its traffic cannot evict another tenant's clients.
 *
 * @param requests the number of requests per period, from 1 to 1,000,000
 * @param per the period, from 1 s to 1 h
 * @param burst the number of requests that an idle client may send at once, from 1 to 1,000,000
 * @param header the name of a header that identifies a client, such as an API key header. If this is empty or a request
 *     lacks the header, the client is identified by its address
 * @param tenant the tenant that owns this limit, or empty for none
 */
public record RateLimitSpec(int requests, Duration per, int burst, String header, String tenant) implements FilterSpec {
    /** Creates a limit that belongs to no tenant. */
    public RateLimitSpec(int requests, Duration per, int burst, String header) {
        this(requests, per, burst, header, "");
    }

    /** Creates a limit per client address. An idle client may send a whole period's requests at once. */
    public RateLimitSpec(int requests, Duration per) {
        this(requests, per, requests, "");
    }

    /** Returns a copy that belongs to the given tenant. Each tenant's clients are tracked in a separate table. */
    public RateLimitSpec of(String otherTenant) {
        return new RateLimitSpec(requests, per, burst, header, otherTenant);
    }

    @Override
    public Protection protection() {
        return Protection.LIMIT;
    }
}
