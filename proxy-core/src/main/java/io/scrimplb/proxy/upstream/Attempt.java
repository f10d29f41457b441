package io.scrimplb.proxy.upstream;

import io.netty.channel.ConnectTimeoutException;
import io.scrimplb.proxy.balance.Pick;
import io.scrimplb.proxy.balance.RequestView;
import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.endpoint.EndpointKey;
import io.scrimplb.proxy.endpoint.EndpointState;
import io.scrimplb.proxy.health.Liveness;
import io.scrimplb.proxy.health.Outcome;
import io.scrimplb.proxy.health.Standing;
import io.scrimplb.proxy.telemetry.EndpointFact;
import io.scrimplb.proxy.tls.EndpointTlsException;
import io.scrimplb.proxy.transport.Prober;
import io.scrimplb.proxy.transport.TunnelException;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.socket.ConnectFailures;
import io.scrimplb.proxy.transport.socket.HostSilence;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the attempts to reach an endpoint for one HTTP request or TCP session. Each attempt ends with an {@link
 * Outcome}. Client traffic affects an endpoint's recorded health only through these outcomes.
 *
 * <p>Confined to one event loop. An instance is reused for the next request.
 */
public final class Attempt {
    /**
     * A request with three pending connection attempts stops trying endpoints marked unreachable. This keeps a network
     * outage from exhausting the file descriptors.
     */
    private static final int MAX_PENDING_CONNECTS = 3;

    /**
     * Maximum number of connect timeouts that a request tolerates from an overloaded endpoint. With the default
     * timeout, the attempts add up to one minute.
     */
    private static final int MAX_BUSY_CONNECTS = 20;

    /** If an endpoint has been stalled for this long, the proxy checks whether its host is still reachable. */
    private static final long HOST_CHECK_AFTER_NANOS = 1_000_000_000L;

    /**
     * The age at which a TCP session, or a response of unknown length, counts as a long-lived stream. Draining does not
     * wait for such streams to end.
     */
    private static final long STREAM_NANOS = 5_000_000_000L;

    /** How long a request waits to learn whether the endpoint that dropped it is being replaced. */
    private static final long WITHDRAWAL_NANOS = 1_000_000_000L;

    private static final Logger log = LoggerFactory.getLogger(Attempt.class);

    private final Loop loop;
    private final EndpointTrials trials;
    private final Pick pick = new Pick();
    private final RetryState sent = new RetryState();
    private final EndpointWait wait;
    private @Nullable Upstream upstream;
    private @Nullable Endpoint current;
    private long begunNanos;
    private int status;
    private int busyConnects;

    /** Whether the current attempt may last indefinitely, as a WebSocket does. */
    private boolean openEnded;

    private boolean stream;

    /**
     * The endpoint to which a sticky cookie or hash key ties the request, or null if there is none. Updated whenever an
     * endpoint is selected.
     */
    private @Nullable Endpoint session;

    /**
     * Whether an endpoint is likely to become available soon. For example, a lost tunnel may reconnect, or a removed
     * endpoint may be replaced. A child load balancer can also report that it expects an endpoint.
     */
    private boolean endpointExpected;

    /**
     * Whether the application has gained an endpoint since {@link #upstream} was set. A request that has run out of
     * endpoints can then try again.
     */
    private boolean outdated;

    /** The endpoint of the most recent attempt that ended without a response. */
    private @Nullable Endpoint lastFailed;

    private long lastFailedNanos;

    /** Whether the request is queued only to learn whether {@link #lastFailed} is being replaced. */
    private boolean awaitsWithdrawal;

    /** @param trials is notified of ejected endpoints */
    public Attempt(Loop loop, EndpointTrials trials) {
        this.loop = loop;
        this.trials = trials;
        this.wait = new EndpointWait(loop);
    }

    /** Sets the upstream for subsequent attempts. */
    public void setUpstream(Upstream among) {
        upstream = among;
        outdated = false;
        pick.limit(among.limits().maxInFlight());
    }

    /**
     * Sets the origin of the request.
     *
     * @param client the client's address, or null if unknown
     * @param version the version chosen by a parent load balancer, or null if any version may be used
     */
    public void setOrigin(@Nullable InetAddress client, @Nullable String version) {
        wait.setClient(client);
        pick.restrictToVersion(version);
    }

    /**
     * Lets the balancer read what it needs from the request, such as a sticky cookie. Call this after setting the
     * upstream and before picking the first endpoint.
     */
    public void describe(RequestView request) {
        if (upstream != null) {
            upstream.balancer().read(request, pick);
        }
    }

    /**
     * Returns the sticky cookie to set, or null if none is needed. The caller must add the {@code Secure} attribute
     * where appropriate.
     */
    public @Nullable String cookie() {
        return upstream == null || current == null ? null : upstream.balancer().setCookie(current, pick);
    }

    /**
     * Queues the request after {@link #pickNext} has found no endpoint.
     *
     * @param wakeUp called when an endpoint may have become available, and at every sweep
     * @return false if waiting would not help or the queue is full
     */
    public boolean waitForEndpoint(Runnable wakeUp) {
        if (upstream == null || !mayHelpToWait()) {
            return false;
        }
        boolean held = noteHold();
        boolean entered = wait.enter(upstream, wakeUp);
        if (held && entered) {
            trials.wake(upstream);
        }
        return entered;
    }

    /**
     * Briefly queues a request that the last available endpoint has dropped. A server that stops listening resets the
     * connections in its backlog, often before we learn that it is stopping. If the endpoint is then withdrawn, the
     * request goes on waiting for the replacement. This is allowed only once, since the request may have caused a crash.
     *
     * @return false if the request has been dropped before or the queue is full
     */
    public boolean waitForWithdrawal(Runnable wakeUp) {
        awaitsWithdrawal = upstream != null && sent.hasFailedOnce() && wait.enter(upstream, wakeUp);
        return awaitsWithdrawal;
    }

    /**
     * Returns whether {@link #waitForWithdrawal} has timed out without any sign of a replacement. If there is such a
     * sign, the request becomes an ordinary queued request.
     *
     * @param latest the application's newest configuration
     */
    public boolean hasWaitedForWithdrawal(Upstream latest) {
        if (awaitsWithdrawal && lastFailed != null) {
            compareWith(latest);
            awaitsWithdrawal = !lastFailed.state().retired() && !mayHelpToWait();
        }
        return awaitsWithdrawal && (loop.now() - lastFailedNanos >= WITHDRAWAL_NANOS || hasWaited());
    }

    /** Returns whether an endpoint that could serve the request is paused or asleep, and is expected to resume. */
    public boolean awaitsRelease() {
        return upstream != null && EndpointChoice.awaitsRelease(upstream, pick);
    }

    private boolean noteHold() {
        boolean held = awaitsRelease();
        boolean restarting = upstream != null
                && upstream.endpoints().isEmpty()
                && upstream.queue().expectsRestart(loop.now());
        if (held || restarting || (upstream != null && upstream.balancer().awaitsTakeover(loop.now()))) {
            wait.extendTimeout();
        }
        return held;
    }

    /**
     * Returns whether waiting for an endpoint is worthwhile. Call this after {@link #pickNext} has found no endpoint.
     *
     * <p>If an endpoint received the request and never answered, the request itself may have caused a crash. Such a
     * request may wait for a different endpoint, but not for the crashed endpoint to restart.
     */
    public boolean mayHelpToWait() {
        if (upstream == null || sent.isExhausted()) {
            return false;
        }
        boolean hasSuccessor = upstream.balancer().hasSuccessor(pick) && !upstream.hasFailedToStart();
        if (hasSuccessor || outdated || awaitsRelease()) {
            return true;
        }
        return !sent.isUnanswered() && (endpointExpected || EndpointChoice.mayHelpToWait(upstream, pick, loop.now()));
    }

    /**
     * Checks whether endpoints have been added since this request was routed. If so, the request is allowed to wait for
     * {@link #recheck} instead of failing.
     *
     * @param latest the application's newest configuration, which must {@linkplain Upstream#takesOverFrom take over}
     */
    public void compareWith(Upstream latest) {
        Upstream before = upstream;
        if (before != null && before != latest) {
            Set<Map.Entry<EndpointKey, String>> known = before.endpoints().stream()
                    .map(endpoint -> Map.entry(endpoint.key(), endpoint.version()))
                    .collect(Collectors.toSet());
            outdated = latest.endpoints().stream()
                    .anyMatch(endpoint -> !known.contains(Map.entry(endpoint.key(), endpoint.version())));
        }
    }

    /** Returns whether an endpoint received the request but did not respond. */
    public boolean isUnanswered() {
        return sent.isUnanswered();
    }

    public boolean isWaiting() {
        return wait.isWaiting();
    }

    /**
     * Returns whether the request must stop waiting. This happens if the wait has timed out, if the request was evicted
     * from the queue, or if the application failed to start.
     */
    public boolean hasWaited() {
        noteHold();
        return upstream != null && (isOverdue(upstream) || (upstream.hasFailedToStart() && !mayHelpToWait()));
    }

    /** After a pause of the process, the time may be up although an endpoint has become available meanwhile. */
    private boolean isOverdue(Upstream among) {
        return wait.isOver(among) && (awaitsWithdrawal || !wait.awaitsFirstTurn() || !hasAvailableEndpoint(among));
    }

    /**
     * Ends this queued request's wait if an endpoint is now available. Previously tried endpoints get another chance,
     * because they may have recovered.
     *
     * @param now the application's newest configuration
     * @return whether an endpoint is available
     */
    public boolean recheck(Upstream now) {
        if (awaitsWithdrawal) {
            return false;
        }
        setUpstream(now);
        if (!hasAvailableEndpoint(now)) {
            return false;
        }
        wait.takeTurn();
        return true;
    }

    private boolean hasAvailableEndpoint(Upstream among) {
        pick.keepTried(0);
        pick.setTime(loop.now());
        Endpoint found = among.balancer().pick(pick);
        return found != null
                && !found.state().health().ejection().isUnreachable()
                // A request that was already sent but never answered may be retried only a few times. Do not waste a
                // retry on an endpoint that keeps dropping connections.
                && !(sent.isUnanswered() && found.state().health().stall().isBroken())
                && !EndpointChoice.isWorthWaiting(among, pick, found);
    }

    public void stopWaiting() {
        wait.leave();
    }

    /** Returns whether an endpoint that could serve the request is at its concurrency limit. */
    public boolean isFull() {
        Upstream among = upstream;
        return among != null && among.endpoints().stream().anyMatch(pick::isFull);
    }

    /**
     * Picks the next endpoint and begins an attempt. Returns null if no endpoint is left or the retry limit has been
     * reached.
     */
    public @Nullable Endpoint pickNext() {
        Upstream among = upstream;
        if (among == null || !sent.mayGoOn(among, loop.now()) || mustQueue(among)) {
            return null;
        }
        pick.setTime(loop.now());
        session = among.balancer().session(pick);
        Endpoint endpoint = pick(among);
        while (endpoint != null && endpoint.state().attemptBegun() > pick.capacity(endpoint)) {
            // Pick again, because another event loop has just taken the endpoint's last free slot.
            endpoint.state().attemptEnded();
            endpoint = pick(among);
        }
        if (endpoint == null) {
            return null;
        }
        if (pick.tried() > 0) {
            among.counters().retry(loop.index());
        }
        pick.exclude(endpoint);
        beginAttempt(endpoint);
        return endpoint;
    }

    private @Nullable Endpoint pick(Upstream among) {
        return EndpointChoice.of(among, pick, !sent.isUnanswered());
    }

    /** Returns whether this request must join the queue so as not to overtake requests that are already waiting. */
    private boolean mustQueue(Upstream among) {
        return pick.tried() == 0 && !wait.hadTurn() && EndpointChoice.mustQueue(among);
    }

    /**
     * Returns whether the request can give up on its current endpoint and be retried elsewhere. This requires another
     * healthy endpoint and room in the retry budget. If the result is true, the retry has been charged to the budget.
     */
    public boolean hasBetter() {
        Upstream among = upstream;
        if (among == null) {
            return false;
        }
        pick.setTime(loop.now());
        Endpoint other = among.balancer().pick(pick);
        return other != null && other.fit() && sent.mayGiveUp(among, loop.now());
    }

    /** Begins the first attempt with a given endpoint instead of one from the balancer. */
    public void beginWith(Endpoint endpoint) {
        pick.exclude(endpoint);
        begin(endpoint);
    }

    /**
     * Tries the same endpoint again without using up one of the request's retries. This is for failures that are not
     * the endpoint's fault, such as an idle connection closing just as the request was sent.
     */
    public void repeatWith(Endpoint endpoint) {
        begin(endpoint);
    }

    private void begin(Endpoint endpoint) {
        endpoint.state().attemptBegun();
        beginAttempt(endpoint);
    }

    private void beginAttempt(Endpoint endpoint) {
        end(Outcome.ABANDONED);
        current = endpoint;
        status = 0;
        begunNanos = loop.now();
        pick.reserve(endpoint.state());
        endpoint.state().counters().begun(loop.index(), loop.now());
    }

    /** Returns the endpoint of the current attempt, or null between attempts. */
    public @Nullable Endpoint endpoint() {
        return current;
    }

    /**
     * Records that the head of the final response has arrived.
     *
     * @param askedNanos the {@link System#nanoTime()} at which the request was fully sent. Response time is measured
     *     from then, so that a slow upload does not count against the endpoint
     * @param client the client's address
     */
    public void responded(int responseStatus, long askedNanos, InetAddress client) {
        Endpoint endpoint = current;
        if (endpoint != null) {
            status = responseStatus;

            endpoint.state().counters().responded(loop.index(), loop.now() - begunNanos, loop.now());
            endpoint.state().responseTime().observe(loop.now() - askedNanos, responseStatus >= 500, loop.now());
            trials.responded(upstream, endpoint, responseStatus, client, loop.now());
        }
    }

    /**
     * Records that the response or TCP session has no known end. After a few seconds, it counts as a long-lived stream.
     * Draining an endpoint does not wait for such streams.
     *
     * @param isStream true to count it as a long-lived stream right away, as for a WebSocket
     */
    public void openEnded(boolean isStream) {
        openEnded = true;
        if (isStream && !stream && current != null) {
            stream = true;
            current.state().addStreams(1);
        }
    }

    /**
     * Called periodically to detect long-lived streams, which draining does not wait for. A response or session counts
     * as such a stream if it has no known end and has lasted a few seconds.
     */
    public void updateAge(long nowNanos) {
        if (openEnded) {
            openEnded(nowNanos - begunNanos >= STREAM_NANOS);
        }
    }

    /**
     * Records that a complete request is still waiting for a response. Called periodically by the event loop.
     *
     * @param askedNanos when the last byte of the request was sent
     */
    public void recordWait(long askedNanos) {
        long waitedNanos = loop.now() - askedNanos;
        if (current != null && upstream != null) {
            trials.recordWait(upstream, current, waitedNanos, loop.now());
        }
    }

    /**
     * Returns whether to abort a paused download to free its endpoint. That is necessary if the endpoint is being
     * removed, or has reached its limit of concurrent requests.
     */
    public boolean mustFreeEndpoint() {
        if (current == null || upstream == null) {
            return false;
        }
        EndpointState state = current.state();
        if (state.retired() || state.health().isExcluded() || state.health().has(EndpointFact.LEAVING)) {
            return true;
        }
        // An application that sets its own idle timeout has decided how long a download may occupy it.
        return upstream.endpointPolicy().timeouts().tunnelIdle().isEmpty()
                && state.inFlight() >= pick.capacity(current);
    }

    /**
     * Returns whether the current endpoint shows signs of trouble, so that the reachability of its host should be
     * checked.
     */
    public boolean needsHostCheck() {
        Endpoint endpoint = current;
        return endpoint != null
                && (!endpoint.fit()
                        || endpoint.state().retired()
                        || endpoint.state().health().stall().isStalledSince(loop.now() - HOST_CHECK_AFTER_NANOS));
    }

    /**
     * Returns whether the endpoint's host has become unreachable, and updates the endpoint's health accordingly.
     *
     * @param silence whether the host still responds on this connection, according to the kernel
     */
    public boolean isHostGone(HostSilence silence) {
        if (current != null && silence == HostSilence.NONE) {
            current.state().health().ejection().markBusy(loop.now());
        } else if (current != null && silence == HostSilence.GONE) {
            learn(current, Outcome.CONNECT_TIMEOUT);
        }
        return silence == HostSilence.GONE;
    }

    /**
     * Returns whether the request has waited so long for a response that another endpoint should be tried. Always false
     * if no retry timeout is configured, or if a sticky session ties the request to its endpoint.
     *
     * @param askedNanos when the request was sent
     */
    public boolean isRetryDue(long askedNanos) {
        Duration limit = upstream == null
                ? null
                : upstream.endpointPolicy().retryTimeout().orElse(null);
        return limit != null && session == null && loop.now() - askedNanos >= limit.toNanos();
    }

    /**
     * Checks whether connecting to an endpoint is taking unusually long. If so, later requests avoid the endpoint until
     * a connection succeeds.
     *
     * @param waitedNanos the time since the connection attempt began
     * @param opening the number of connections being opened for the request
     * @return whether to try another endpoint in parallel
     */
    public boolean isSlow(Endpoint endpoint, long waitedNanos, int opening) {
        Upstream among = upstream;
        if (among == null || waitedNanos < endpoint.state().connectDelay().nanos()) {
            return false;
        }
        learn(endpoint, Outcome.CONNECT_TIMEOUT);
        boolean stopped = endpoint.state().health().liveness(loop.now()) != Liveness.RUNNING;
        if (endpoint == session && !stopped) {
            return false;
        }
        // Connecting is slow, so consider trying a second endpoint in parallel. The cause may be just one lost packet,
        // so an unhealthy endpoint is normally not worth trying.
        Standing least = opening >= MAX_PENDING_CONNECTS ? Standing.UNHEALTHY : Standing.UNREACHABLE;
        Standing best = pick.bestStanding(among.endpoints());
        return best.isAtLeast(least) && (stopped || best.isAtLeast(Standing.UNCERTAIN) || best == Standing.UNREACHABLE);
    }

    /** Records a failure reported at the end of the response, as in gRPC trailers. It is treated like status 500. */
    public void failedAfterHead(InetAddress client) {
        if (current != null && status < 500) {
            status = 500;
            trials.responded(upstream, current, status, client, loop.now());
        }
    }

    /**
     * Records a successful connection. The request continues with {@code endpoint}, even if other endpoints were being
     * tried in parallel.
     */
    public void connected(Endpoint endpoint, long tookNanos) {
        endpoint.state().connected(loop.now());
        endpoint.state().connectDelay().connected(tookNanos);
        if (current != endpoint) {
            begin(endpoint);
        }
    }

    /**
     * Records that connecting to {@code endpoint} failed, and ends that attempt. If the endpoint is at fault, a
     * rate-limited warning is logged so that the application's owner can fix it.
     */
    public void connectFailed(Endpoint endpoint, Throwable cause) {
        // Let the request wait if the tunnel is down or the endpoint was removed. The tunnel may reconnect, and a newer
        // snapshot may contain a replacement endpoint.
        endpointExpected |= TunnelException.isMissing(cause) || endpoint.state().retired();
        if (TunnelException.isMissing(cause) && endpoint.state().health().has(EndpointFact.LEAVING)) {
            // The backend announced its shutdown, so it is probably restarting. Wait as long as for a deploy.
            wait.extendTimeout();
        }
        boolean tls = cause instanceof EndpointTlsException;
        boolean busy = cause instanceof ConnectTimeoutException
                && endpoint.state().health().ejection().isBusy(loop.now())
                && busyConnects++ < MAX_BUSY_CONNECTS;
        if (busy) {
            // The endpoint is alive, so the timeout suggests that its accept backlog is full. A request normally skips
            // endpoints that it has already tried; make this one eligible again.
            pick.allow(endpoint);
        }
        boolean blamed = !busy && (tls || Prober.Result.of(cause).blamesEndpoint());
        if (blamed) {
            if (endpoint == session) {
                pick.loseSession();
            }
            endpoint.state().counters().failed(loop.index(), loop.now());
            learn(
                    endpoint,
                    tls
                            ? Outcome.HANDSHAKE_FAILED
                            : cause instanceof ConnectTimeoutException ? Outcome.CONNECT_TIMEOUT : Outcome.REFUSED);
        }
        if (current == endpoint) {
            end(Outcome.ABANDONED);
        }
        if (!blamed || endpoint.state().health().isHeld()) {
            return;
        }
        String reason = tls ? String.valueOf(cause.getMessage()) : ConnectFailures.reason(cause);
        if (endpoint.state().shouldLogFault(reason, loop.now())) {
            log.warn(
                    tls
                            ? "cannot connect to {} of {} over https: {}"
                            : "cannot connect to {} of {}: {}; check that the application is running and"
                                    + " listening on that address",
                    endpoint.shown(),
                    endpoint.key().upstream(),
                    reason);
        }
    }

    /** Ends the current attempt, if there is one. Only the first outcome counts. */
    public void end(Outcome outcome) {
        end(outcome, true);
    }

    /**
     * Ends the current attempt because a child load balancer cannot serve the request. We do not start a queued request
     * in its place, since the child is likely to refuse that one too.
     *
     * @param soon whether the child expects to have an endpoint soon
     */
    public void declined(boolean soon) {
        endpointExpected |= soon;
        end(Outcome.ABANDONED, false);
    }

    private void end(Outcome outcome, boolean wake) {
        Endpoint endpoint = current;
        if (endpoint != null) {
            current = null;
            if (stream) {
                endpoint.state().addStreams(-1);
            }
            stream = false;
            openEnded = false;
            pick.release(endpoint.state());
            endpoint.state().attemptEnded();
            Upstream routed = upstream;
            if (wake && routed != null && routed.isLimited()) {
                // Wake one queued request to use the freed slot. With session affinity, wake them all, because the
                // first in line may be tied to a different endpoint.
                routed.queue().wake(routed.balancer().binds() ? Integer.MAX_VALUE : 1);
            }
            endpoint.state().counters().ended(loop.index(), status, loop.now());
            if (status == 0 && outcome == Outcome.TIMEOUT) {
                endpoint.state().responseTime().observe(loop.now() - begunNanos, true, loop.now());
            }
            if (outcome != Outcome.ANSWERED && outcome != Outcome.ABANDONED) {
                sent.failed();
                lastFailed = endpoint;
                lastFailedNanos = loop.now();
                if (status < 500) {
                    endpoint.state().counters().failed(loop.index(), loop.now());
                }
                learn(endpoint, outcome);
            }
        }
    }

    private void learn(Endpoint endpoint, Outcome outcome) {
        if (upstream != null) {
            trials.failed(upstream, endpoint, outcome, loop.now());
        }
    }

    /** Returns the number of endpoints tried after the first. */
    public int retries() {
        return Math.max(0, pick.tried() - 1);
    }

    /** Ends the current attempt and forgets all earlier ones. */
    public void reset() {
        end(Outcome.ABANDONED);
        wait.reset();
        pick.reset();
        upstream = null;
        endpointExpected = false;
        sent.reset();
        lastFailed = null;
        awaitsWithdrawal = false;
        session = null;
        busyConnects = 0;
    }
}
