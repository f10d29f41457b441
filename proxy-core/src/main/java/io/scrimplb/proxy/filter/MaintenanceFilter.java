package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.ClientChain;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.spec.MaintenanceSpec;
import io.scrimplb.proxy.telemetry.ErrorCause;
import java.time.Instant;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Answers 503 with {@code Retry-After} until the maintenance ends (RFC 9110, 15.6.4). */
final class MaintenanceFilter implements RequestFilter {
    /** The {@code Retry-After} value used when the maintenance has no end time. */
    private static final int USUAL_RETRY_SECONDS = 300;

    private static final String USUAL_MESSAGE = "This site is under maintenance.";

    private final String message;
    private final long endMillis;
    private final ClientNetworks allowed;

    MaintenanceFilter(MaintenanceSpec spec) {
        message = spec.message().isBlank() ? USUAL_MESSAGE : spec.message();
        endMillis = spec.until().map(MaintenanceFilter::millis).orElse(Long.MAX_VALUE);
        allowed = new ClientNetworks(spec.allowed());
    }

    /** Returns whether a reply contains a custom maintenance message from the operator. */
    static boolean hasOwnMessage(LocalReply reply) {
        return reply.cause() == ErrorCause.MAINTENANCE && !reply.message().equals(USUAL_MESSAGE);
    }

    private static long millis(Instant end) {
        try {
            return end.toEpochMilli();
        } catch (ArithmeticException farAway) {
            return end.isAfter(Instant.EPOCH) ? Long.MAX_VALUE : 0;
        }
    }

    @Override
    public String name() {
        return "maintenance";
    }

    @Override
    public @Nullable LocalReply apply(FilteredRequest request) {
        return replyTo(request.clientChain());
    }

    /** Returns the maintenance reply, or null if the client may use the application now. */
    @Nullable
    LocalReply replyTo(ClientChain client) {
        long leftMillis = endMillis - System.currentTimeMillis();
        if (leftMillis <= 0 || allowed.containsAll(client)) {
            return null;
        }
        long seconds = endMillis == Long.MAX_VALUE
                ? USUAL_RETRY_SECONDS
                : Math.min(Integer.MAX_VALUE, TimeUnit.MILLISECONDS.toSeconds(leftMillis) + 1);
        return new LocalReply(503, ErrorCause.MAINTENANCE, message, (int) seconds);
    }
}
