package io.scrimplb.proxy.exchange;

import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.routing.Snapshot;
import io.scrimplb.proxy.transport.loop.MinimumRate;
import io.scrimplb.proxy.transport.loop.StallTimer;
import io.scrimplb.proxy.upstream.Attempt;
import org.jspecify.annotations.Nullable;

/** Tracks the progress of an exchange and detects timeouts. Times are {@link System#nanoTime()} values. */
final class ExchangeProgress {
    /**
     * The maximum number of interim (1xx) responses per request, checked periodically. The limit is high enough for
     * hours of progress reports, but stops an application from keeping a request open forever.
     */
    private static final int MAX_INTERIMS = 10_000;

    private final StallTimer watch = new StallTimer();

    /**
     * Measures the time since the client last read any of the response. Sending request data does not reset this timer.
     */
    private final StallTimer unread = new StallTimer();

    private final MinimumRate rate = new MinimumRate();
    private final Attempt attempt;
    private @Nullable PauseAllowance pause;
    private int interims;
    private boolean responseStarted;

    ExchangeProgress(Attempt attempt) {
        this.attempt = attempt;
    }

    void begin(long nowNanos) {
        watch.restart(nowNanos);
        unread.restart(nowNanos);
        rate.restart();
        interims = 0;
        responseStarted = false;
    }

    /** Records that data was transferred in either direction. */
    void advanced(long nowNanos) {
        watch.restart(nowNanos);
    }

    void countInterim() {
        interims++;
    }

    boolean hasInterims() {
        return interims > 0;
    }

    /**
     * Records that the head of the final response is being sent to the client.
     *
     * @param allowance null if the client may not pause the response beyond the idle timeout
     */
    void startResponse(@Nullable PauseAllowance allowance) {
        responseStarted = true;
        pause = allowance;
    }

    /** Drops the reference to the client's connection before the exchange is pooled. */
    void end() {
        pause = null;
    }

    boolean responseStarted() {
        return responseStarted;
    }

    /**
     * Checks the timeouts that apply once the endpoint is connected.
     *
     * @param awaitsContinue whether the client waits for "100 Continue" before sending its body
     * @return the error reply, or null if no timeout has expired
     */
    @Nullable
    LocalReply overdue(
            long nowNanos,
            Snapshot.Deadlines deadlines,
            ClientStream client,
            EndpointStream endpoint,
            OutgoingRequest request,
            boolean awaitsContinue) {
        if (!responseStarted && interims > MAX_INTERIMS) {
            return LocalReply.BAD_RESPONSE;
        }
        // Measure how long this request has made no progress. While we are only uploading, ignore data sent to the
        // client, because it belongs to other requests on the same connection.
        long still = watch.measureStall(responseStarted || request.done() ? client.pendingMark() : 0, nowNanos);
        boolean clientSends = !request.done() && !awaitsContinue && endpoint.isWritable();
        boolean clientReads = responseStarted && !client.isWritable();
        if (!clientReads) {
            unread.restart(nowNanos);
        }
        if (responseStarted) {
            // The endpoint may need the rest of the body to continue. In a gRPC stream, either side may be the idle
            // one.
            boolean owesBody = clientSends && !request.unframed();
            long pausedNanos = unread.measureStall(client.pendingMark() + client.bytesTaken(), nowNanos);
            if (isTooSlow(clientReads, clientReads ? client.bytesTransmitted() : 0, deadlines, nowNanos)
                    || ((clientReads || owesBody) && still > deadlines.tunnelIdle())
                    || (pausedNanos > deadlines.clientIdle() && !mayStayPaused(client, pausedNanos))) {
                return LocalReply.CLIENT_TIMEOUT;
            }
            return still > deadlines.tunnelIdle() ? LocalReply.UPSTREAM_TIMEOUT : null;
        }
        if (request.done()) {
            // The client has sent the whole request, but a slow endpoint may still be reading it. The timeout starts
            // when the request ends, and restarts whenever the endpoint makes progress.
            return Math.min(still, nowNanos - request.endNanos()) > deadlines.firstByte()
                    ? LocalReply.UPSTREAM_TIMEOUT
                    : null;
        }
        // Enforce the minimum transfer rate, except for a body of unknown length sent to an HTTP/2 application. Such a
        // body may be a gRPC stream, in which long pauses are normal.
        if (isTooSlow(clientSends && !request.unframed(), request.dataBytes(), deadlines, nowNanos)) {
            return LocalReply.CLIENT_TIMEOUT;
        }
        if (!clientSends) {
            return still > deadlines.firstByte() ? LocalReply.UPSTREAM_TIMEOUT : null;
        }
        return still > deadlines.clientIdle() ? LocalReply.CLIENT_TIMEOUT : null;
    }

    private boolean mayStayPaused(ClientStream client, long pausedNanos) {
        return pause != null && !attempt.mustFreeEndpoint() && pause.permits(pausedNanos, client.bytesTaken());
    }

    /**
     * Returns whether the client is below the minimum transfer rate.
     *
     * @param waitsForClient whether progress currently depends only on the client
     * @param bytes the number of bytes that the client has transferred
     */
    private boolean isTooSlow(boolean waitsForClient, long bytes, Snapshot.Deadlines deadlines, long nowNanos) {
        if (!waitsForClient || deadlines.minBytesPerSecond() == 0) {
            rate.pause();
            return false;
        }
        return rate.isTooSlow(bytes, deadlines.minBytesPerSecond(), deadlines.rateGrace(), nowNanos);
    }
}
