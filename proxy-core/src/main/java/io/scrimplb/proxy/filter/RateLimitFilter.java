package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.HeaderField;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.telemetry.ErrorCause;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Limits the rate of requests of each client (429; RFC 6585, 4). */
final class RateLimitFilter implements RequestFilter {
    private final RateLimit limit;
    private final String header;

    /** @param header the header that identifies a client, or empty to use the client's address */
    RateLimitFilter(RateLimit limit, String header) {
        this.limit = limit;
        this.header = header.toLowerCase(Locale.ROOT);
    }

    RateLimit limit() {
        return limit;
    }

    @Override
    public String name() {
        return "rate-limit";
    }

    @Override
    public @Nullable LocalReply apply(FilteredRequest request) {
        // Skip requests from a parent load balancer. The topmost load balancer applies the limit, because only it sees
        // all of a client's requests.
        return request.fromParent() ? null : reply(limit.take(client(request), request.nowNanos()));
    }

    @Override
    public @Nullable LocalReply preview(FilteredRequest request) {
        return reply(limit.peek(client(request), request.nowNanos()));
    }

    private static @Nullable LocalReply reply(long waitNanos) {
        if (waitNanos == 0) {
            return null;
        }
        int seconds = (int) Math.min(Integer.MAX_VALUE, TimeUnit.NANOSECONDS.toSeconds(waitNanos) + 1);
        return new LocalReply(429, ErrorCause.RATE_LIMIT, "too many requests - please slow down", seconds);
    }

    private long client(FilteredRequest request) {
        if (!header.isEmpty()) {
            RequestHead head = request.head();
            for (int i = 0; i < head.lines.count; i++) {
                int kind = head.lines.kind[i];
                // Ignore forgeable address headers such as X-Real-IP. A client could vary them to evade the limit.
                boolean forged = kind == HeaderField.LOOK_ALIKE
                        || kind == HeaderField.X_REAL_IP
                        || (!request.trusted()
                                && (kind == HeaderField.CLIENT_ADDRESS || kind == HeaderField.OTHER_FORWARDING));
                if (!forged
                        && HeaderField.isSpellingOf(
                                head.bytes, head.lines.nameStart[i], head.lines.nameEnd[i], header)) {
                    return limit.client(head.bytes, head.lines.valueStart[i], head.lines.valueEnd[i]);
                }
            }
        }
        return limit.client(request.client());
    }
}
