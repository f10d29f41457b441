package io.scrimplb.proxy.spec;

import java.time.Duration;

/**
 * Limits each client's request rate. Excess requests receive a 429 with {@code Retry-After}.
 *
 * <p>Clients are tracked in a table of fixed size, in which new clients evict old ones.
 *
 * @param requests the number of requests per period, from 1 to 1,000,000
 * @param per the period, from 1 s to 1 h
 * @param burst the number of requests that an idle client may send at once, from 1 to 1,000,000
 * @param header the name of a header that identifies a client, such as an API key header. If this is empty or a request
 *     lacks the header, the client is identified by its address
 */
public record RateLimitSpec(int requests, Duration per, int burst, String header) implements FilterSpec {

    /** Creates a limit per client address. An idle client may send a whole period's requests at once. */
    public RateLimitSpec(int requests, Duration per) {
        this(requests, per, requests, "");
    }

    @Override
    public Protection protection() {
        return Protection.LIMIT;
    }
}
