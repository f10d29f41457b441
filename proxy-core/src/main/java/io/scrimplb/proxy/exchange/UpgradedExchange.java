package io.scrimplb.proxy.exchange;

import io.scrimplb.proxy.health.Outcome;
import io.scrimplb.proxy.http.ResponseHead;
import io.scrimplb.proxy.transport.loop.Footprint;
import io.scrimplb.proxy.transport.relay.ByteRelay;
import io.scrimplb.proxy.upstream.Attempt;
import java.net.InetAddress;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Tracks a connection after a protocol upgrade (status 101). Counts the relayed bytes, and writes the access log entry
 * when the connection ends.
 */
final class UpgradedExchange implements ByteRelay.Events {
    private final ClientStream client;
    private final Attempt attempt;
    private final ExchangeRecord accounting;
    private final String application;
    private final AccessReview review;

    /** Takes ownership of {@code attempt} and {@code accounting}, and ends both when the upgraded connection closes. */
    UpgradedExchange(
            ClientStream client, String application, Attempt attempt, ExchangeRecord accounting, AccessReview review) {
        this.application = application;
        this.review = review;
        this.client = client;
        this.attempt = attempt;
        this.accounting = accounting;
    }

    /**
     * Validates a "101 Switching Protocols" response.
     *
     * @param requestSent whether the whole request has been sent to the endpoint
     * @return a fixed error message, or null if the upgrade may proceed
     */
    static @Nullable String fault(ResponseHead head, RequestFacts facts, boolean requestSent) {
        if (facts.isPathQuery || !facts.askedFor(head)) {
            return "an upgrade that the client did not request";
        }
        // Protocols can be switched only after the whole request has been sent, because the request body must precede
        // the first bytes of the new protocol (RFC 9110, 7.8).
        return requestSent ? null : "an upgrade before the end of the request";
    }

    @Override
    public void received(int bytes) {
        client.countIn(bytes);
    }

    @Override
    public void sent(int bytes) {
        client.countOut(bytes);
    }

    @Override
    public void updateUsage(long nowNanos) {
        accounting.updateUsage();
    }

    @Override
    public void ended(ByteRelay.Ending ending) {
        accounting.end(ending.cause(), attempt.retries());
        attempt.end(Outcome.ANSWERED);
        attempt.reset();
    }

    @Override
    public boolean isForwardedFor(Predicate<InetAddress> clients) {
        return accounting.isForwardedFor(clients);
    }

    @Override
    public boolean isRevoked(long nowNanos) {
        return review.refusal(client, application, nowNanos) != null;
    }

    @Override
    public long keptBytes() {
        return Footprint.EXCHANGE + accounting.keptBytes() + review.keptBytes();
    }
}
