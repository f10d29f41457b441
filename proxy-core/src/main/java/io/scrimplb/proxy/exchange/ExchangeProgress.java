package io.scrimplb.proxy.exchange;

import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.routing.Snapshot;
import io.scrimplb.proxy.transport.MinimumRate;
import io.scrimplb.proxy.transport.StallTimer;
import org.jspecify.annotations.Nullable;

/** How far an exchange has come, and whether it has stalled for too long. Times are {@link System#nanoTime()}. */
final class ExchangeProgress {
    /**
     * Limit for the interim responses to one request. An application may report for hours that it is still working; one that sends
     * more than this never finishes. Checked at each sweep.
     */
    private static final int MAX_INTERIMS = 10_000;

    private final StallTimer watch = new StallTimer();

    /** Runs while the client takes nothing of the response, whatever it sends. */
    private final StallTimer unread = new StallTimer();

    private final MinimumRate rate = new MinimumRate();
    private int interims;
    private boolean responseStarted;

    void begin(long nowNanos) {
        watch.restart(nowNanos);
        unread.restart(nowNanos);
        rate.restart();
        interims = 0;
        responseStarted = false;
    }

    /** Bytes moved in either direction. */
    void advanced(long nowNanos) {
        watch.restart(nowNanos);
    }

    void interim() {
        interims++;
    }

    boolean hasInterims() {
        return interims > 0;
    }

    /** The head of the final response is on its way to the client. */
    void startResponse() {
        responseStarted = true;
    }

    boolean responseStarted() {
        return responseStarted;
    }

    /**
     * Checks the deadlines of an exchange that has an endpoint. Connecting has its own timeout.
     *
     * @param expectsContinue whether the client sends its body only after a 100 response
     * @return the reply that ends the exchange; null if no deadline has passed
     */
    @Nullable
    LocalReply overdue(
            long nowNanos,
            Snapshot.Deadlines deadlines,
            ClientStream client,
            EndpointStream endpoint,
            OutgoingRequest request,
            boolean expectsContinue) {
        if (!responseStarted && interims > MAX_INTERIMS) {
            return LocalReply.BAD_RESPONSE;
        }
        // During an upload, reading other responses on the same connection does not count as progress.
        long still = watch.still(responseStarted || request.done() ? client.pendingMark() : 0, nowNanos);
        boolean clientReads = responseStarted && !client.isWritable();
        if (!clientReads) {
            unread.restart(nowNanos);
        }
        if (responseStarted) {
            if (isTooSlow(clientReads, client.bytesTaken(), deadlines, nowNanos)
                    || unread.still(client.pendingMark() + client.bytesTaken(), nowNanos) > deadlines.clientIdle()) {
                return LocalReply.CLIENT_TIMEOUT;
            }
            return still > deadlines.tunnelIdle() ? LocalReply.UPSTREAM_TIMEOUT : null;
        }
        if (request.done()) {
            // The request may be complete here while a slow endpoint is still taking it.
            return Math.min(still, nowNanos - request.endNanos()) > deadlines.firstByte()
                    ? LocalReply.UPSTREAM_TIMEOUT
                    : null;
        }
        boolean awaitsContinue = expectsContinue && !hasInterims() && !request.moreSent();
        boolean clientSends = !awaitsContinue && endpoint.isWritable();
        // gRPC calls can be silent for long. They have no length, and go to applications with HTTP/2.
        if (isTooSlow(clientSends && !request.unframed(), request.dataBytes(), deadlines, nowNanos)) {
            return LocalReply.CLIENT_TIMEOUT;
        }
        if (!clientSends) {
            return still > deadlines.firstByte() ? LocalReply.UPSTREAM_TIMEOUT : null;
        }
        return still > deadlines.clientIdle() ? LocalReply.CLIENT_TIMEOUT : null;
    }

    /**
     * Checks the minimum rate of the client.
     *
     * @param waitsForClient whether the client alone decides how fast it goes on
     * @param bytes number of bytes that it has moved
     */
    private boolean isTooSlow(boolean waitsForClient, long bytes, Snapshot.Deadlines deadlines, long nowNanos) {
        if (!waitsForClient || deadlines.minBytesPerSecond() == 0) {
            rate.pause();
            return false;
        }
        return rate.isTooSlow(bytes, deadlines.minBytesPerSecond(), deadlines.rateGrace(), nowNanos);
    }
}
