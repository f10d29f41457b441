package io.scrimplb.proxy.upstream;

import io.netty.channel.ConnectTimeoutException;
import io.scrimplb.proxy.balance.Pick;
import io.scrimplb.proxy.balance.RequestView;
import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.endpoint.EndpointKey;
import io.scrimplb.proxy.health.BlockedWorkerDetector;
import io.scrimplb.proxy.health.Liveness;
import io.scrimplb.proxy.health.Outcome;
import io.scrimplb.proxy.health.Standing;
import io.scrimplb.proxy.tls.EndpointTlsException;
import io.scrimplb.proxy.transport.ConnectFailures;
import io.scrimplb.proxy.transport.HostSilence;
import io.scrimplb.proxy.transport.Loop;
import io.scrimplb.proxy.transport.Prober;
import io.scrimplb.proxy.transport.TunnelException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The attempts of one exchange or TCP session to reach an endpoint, one after the other. Each one ends with an {@link Outcome}, which is
 * the only way in which traffic teaches the proxy about endpoints. Belongs to one event loop. Used again for the next exchange.
 */
public final class Attempt {
    /**
     * Connections to open at the same time for one request, if the next endpoint is known to accept none. Without this limit, each request
     * would soon open one to every endpoint while the network is down, and use up the file descriptors.
     */
    private static final int MAX_HOPELESS = 3;

    /** Connects to a busy endpoint that may time out for one request. A minute with the default timeout. */
    private static final int MAX_BUSY_CONNECTS = 20;

    /** Time without a response from an endpoint after which its host is checked. */
    private static final long HOST_DOUBT_NANOS = 1_000_000_000L;

    /** Age at which a TCP session, or a response without a length, counts as a stream. Nobody waits for the end of a stream. */
    private static final long STREAM_NANOS = 5_000_000_000L;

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

    /** The detector to which this request was reported as waiting for a worker; null if it was not reported. */
    private @Nullable BlockedWorkerDetector awaitedWorker;

    /** Whether the current attempt may go on for ever, and whether it counts as a stream already. */
    private boolean openEnded;

    private boolean stream;

    /** The endpoint that has the client's session, as of the last choice; null for none. */
    private @Nullable Endpoint session;

    /** Whether a child in a tree has said that it has an endpoint soon, a tunnel is missing, or an endpoint was withdrawn. */
    private boolean endpointExpected;

    /** Whether a later snapshot has an endpoint that {@link #upstream} lacks. */
    private boolean outdated;

    /** @param trials gets the endpoints that are put aside */
    public Attempt(Loop loop, EndpointTrials trials) {
        this.loop = loop;
        this.trials = trials;
        this.wait = new EndpointWait(loop);
    }

    /** Sets the upstream of the attempts that follow. */
    public void of(Upstream among) {
        upstream = among;
        outdated = false;
        pick.limit(among.limits().maxInFlight());
    }

    /**
     * Sets where the request comes from.
     *
     * @param client null if that is not known
     * @param version the only one to use, because a parent in a tree has chosen it; null for any
     */
    public void from(@Nullable InetAddress client, @Nullable String version) {
        wait.from(client);
        pick.only(version);
    }

    /** Tells the upstream's balancer about the request or session. Call it between {@link #of} and the first {@link #next}. */
    public void describe(RequestView request) {
        if (upstream != null) {
            upstream.balancer().read(request, pick);
        }
    }

    /** The cookie that keeps the client on the current endpoint, without {@code Secure}; null if it needs none. */
    public @Nullable String cookie() {
        return upstream == null || current == null ? null : upstream.balancer().setCookie(current, pick);
    }

    /**
     * Waits in the queue for an endpoint, after {@link #next} has found none.
     *
     * @param wakeUp is called when there may be one, at every sweep too
     * @return false if waiting does not help, or if enough others wait
     */
    public boolean waitForEndpoint(Runnable wakeUp) {
        if (upstream == null || !mayHelpToWait()) {
            return false;
        }
        boolean held = noteHold();
        boolean entered = wait.enter(upstream, wakeUp);
        if (held && entered) {
            trials.wanted(upstream);
        }
        return entered;
    }

    /** Whether an endpoint would take the request if its member did not hold it. */
    public boolean awaitsRelease() {
        return upstream != null && EndpointChoice.awaitsRelease(upstream, pick);
    }

    private boolean noteHold() {
        boolean held = awaitsRelease();
        if (held) {
            wait.held();
        }
        return held;
    }

    /**
     * Returns whether an endpoint may soon be able to take the request, after {@link #next} has found none.
     *
     * <p>A request that an endpoint has dropped may have caused a crash, so it does not wait for that endpoint to
     * restart. It does wait if another version or endpoint is about to take over, because dropped requests are often
     * the first sign that the old version has stopped.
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

    /** Lets the request wait for {@link #recheck} if the upstream of the latest snapshot has an endpoint that it could not try. */
    public void compareWith(Upstream latest) {
        Upstream before = upstream;
        if (before != null && before != latest && latest.takesOverFrom(before)) {
            Set<Map.Entry<EndpointKey, String>> known = before.endpoints().stream()
                    .map(endpoint -> Map.entry(endpoint.key(), endpoint.version()))
                    .collect(Collectors.toSet());
            outdated = latest.endpoints().stream()
                    .anyMatch(endpoint -> !known.contains(Map.entry(endpoint.key(), endpoint.version())));
        }
    }

    /** Whether an endpoint got the request and did not answer it. */
    public boolean isUnanswered() {
        return sent.isUnanswered();
    }

    public boolean isWaiting() {
        return wait.isWaiting();
    }

    /** Whether the time to wait in the queue is over, another client has got the place, or the application has failed to start. */
    public boolean hasWaited() {
        noteHold();
        return upstream != null && (wait.isOver(upstream) || (upstream.hasFailedToStart() && !mayHelpToWait()));
    }

    /**
     * Looks for an endpoint in the upstream of a later snapshot. Leaves the queue if there is one that a new request would get too, and
     * that accepts connections as far as is known. The next attempt may use every endpoint again.
     */
    public boolean recheck(Upstream now) {
        of(now);
        pick.keepTried(0);
        pick.at(loop.now());
        Endpoint found = now.balancer().pick(pick);
        if (found == null
                || found.state().health().ejection().isUnreachable()
                // The endpoint is dropping requests, and a background probe will soon show whether it has stopped.
                || (sent.isUnanswered() && found.state().health().stall().isBroken())
                || EndpointChoice.isWorthWaiting(now, pick, found)) {
            return false;
        }
        wait.takeTurn();
        return true;
    }

    /** Leaves the queue. */
    public void stopWaiting() {
        wait.leave();
    }

    /** Whether an endpoint could take the request if it did not have so many others. */
    public boolean isFull() {
        Upstream among = upstream;
        return among != null && among.endpoints().stream().anyMatch(pick::isFull);
    }

    /** Picks the next endpoint and begins an attempt. Null if none is left, or if enough got the request. */
    public @Nullable Endpoint next() {
        Upstream among = upstream;
        if (among == null || !sent.mayGoOn(among, loop.now()) || mustQueue(among)) {
            return null;
        }
        pick.at(loop.now());
        session = among.balancer().session(pick);
        Endpoint endpoint = pick(among);
        while (endpoint != null && endpoint.state().attemptBegun() > pick.capacity(endpoint)) {
            // Another event loop was quicker.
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
        begun(endpoint);
        return endpoint;
    }

    private @Nullable Endpoint pick(Upstream among) {
        return EndpointChoice.of(among, pick, !sent.isUnanswered());
    }

    /** Whether others wait for an endpoint that is full, and come first. */
    private boolean mustQueue(Upstream among) {
        return pick.tried() == 0 && !wait.hadTurn() && EndpointChoice.mustQueue(among);
    }

    /** Whether the request may be taken back from the current endpoint, because another one is fit for it. */
    public boolean hasBetter() {
        Upstream among = upstream;
        if (among == null) {
            return false;
        }
        pick.at(loop.now());
        Endpoint other = among.balancer().pick(pick);
        return other != null && other.fit() && sent.mayGiveUp(among, loop.now());
    }

    /** Begins the first attempt with a given endpoint instead of one from the balancer. */
    public void first(Endpoint endpoint) {
        pick.exclude(endpoint);
        begin(endpoint);
    }

    /** Begins another attempt with an endpoint that was tried before. It does not count as another try. */
    public void again(Endpoint endpoint) {
        begin(endpoint);
    }

    private void begin(Endpoint endpoint) {
        endpoint.state().attemptBegun();
        begun(endpoint);
    }

    private void begun(Endpoint endpoint) {
        end(Outcome.ABANDONED);
        current = endpoint;
        status = 0;
        begunNanos = loop.now();
        pick.reserve(endpoint.state());
        endpoint.state().counters().begun(loop.index(), loop.now());
    }

    /** The endpoint of the current attempt; null between attempts. */
    public @Nullable Endpoint endpoint() {
        return current;
    }

    /**
     * The head of the final response has arrived.
     *
     * @param askedNanos when the end of the request was sent, as {@link System#nanoTime()}. A slow upload does not make an endpoint slow
     * @param client the client's address
     */
    public void responded(int responseStatus, long askedNanos, InetAddress client) {
        Endpoint endpoint = current;
        if (endpoint != null) {
            status = responseStatus;
            if (awaitedWorker != null && awaitedWorker == endpoint.state().blockedWorker()) {
                awaitedWorker.waitEnded();
            }

            endpoint.state().counters().responded(loop.index(), loop.now() - begunNanos, loop.now());
            endpoint.state().responseTime().observe(loop.now() - askedNanos, responseStatus >= 500, loop.now());
            trials.responded(upstream, endpoint, responseStatus, client, loop.now());
        }
    }

    /**
     * Nothing tells when the current attempt ends.
     *
     * @param isStream whether it is meant to last, as a WebSocket is. Others become a stream in {@link #age}
     */
    public void openEnded(boolean isStream) {
        openEnded = true;
        if (isStream && !stream && current != null) {
            stream = true;
            current.state().streams(1);
        }
    }

    /** Called at every sweep while an endpoint has the request or session. */
    public void age(long nowNanos) {
        if (openEnded) {
            openEnded(nowNanos - begunNanos >= STREAM_NANOS);
        }
    }

    /**
     * The request still waits for a response. Called at every sweep.
     *
     * @param askedNanos when its end was sent, or its head if it is not complete
     * @param reused whether the endpoint has answered on this connection before
     */
    public void waiting(long askedNanos, boolean complete, boolean reused) {
        long waitedNanos = loop.now() - askedNanos;
        if (current != null && !reused && waitedNanos >= BlockedWorkerDetector.WAIT_NANOS) {
            awaitWorker(current);
        }
        if (current != null && upstream != null && complete) {
            trials.waiting(upstream, current, waitedNanos, loop.now());
        }
    }

    private void awaitWorker(Endpoint endpoint) {
        awaitedWorker = endpoint.state().blockedWorker();
        awaitedWorker.waiting(loop.now());
    }

    /** Whether there is a reason to look whether the host of the current endpoint is still there. */
    public boolean doubtsHost() {
        Endpoint endpoint = current;
        return endpoint != null
                && (!endpoint.fit()
                        || endpoint.state().retired()
                        || endpoint.state().health().stall().isStalledSince(loop.now() - HOST_DOUBT_NANOS));
    }

    /** Learns from the connection on which the request waits. Returns whether its host is gone. */
    public boolean isHostGone(HostSilence silence) {
        if (current != null && silence == HostSilence.NONE) {
            current.state().health().ejection().busy(loop.now());
        } else if (current != null && silence == HostSilence.GONE) {
            learn(current, Outcome.CONNECT_TIMEOUT);
        }
        return silence == HostSilence.GONE;
    }

    /** Whether the application wants a request repeated that was sent at this time. Never one of a session. */
    public boolean isRetryDue(long askedNanos) {
        Duration limit =
                upstream == null ? null : upstream.health().retryTimeout().orElse(null);
        return limit != null && session == null && loop.now() - askedNanos >= limit.toNanos();
    }

    /**
     * Connecting to an endpoint takes unusually long. Later requests avoid it until a connection is made.
     *
     * @param waitedNanos time since the connect began
     * @param opening number of connections that are being opened for the request
     * @return whether to try another endpoint at the same time
     */
    public boolean isSlow(Endpoint endpoint, long waitedNanos, int opening) {
        Upstream among = upstream;
        if (among == null || waitedNanos < endpoint.state().connectPatience().nanos()) {
            return false;
        }
        awaitWorker(endpoint);
        learn(endpoint, Outcome.CONNECT_TIMEOUT);
        boolean stopped = endpoint.state().health().liveness(loop.now()) != Liveness.RUNNING;
        if (endpoint == session && !stopped) {
            return false;
        }
        // A lost packet is no reason to use an endpoint that has not passed its health check.
        Standing least = opening >= MAX_HOPELESS ? Standing.UNHEALTHY : Standing.UNREACHABLE;
        Standing best = pick.bestStanding(among.endpoints());
        return best.isAtLeast(least) && (stopped || best.isAtLeast(Standing.DOUBTED) || best == Standing.UNREACHABLE);
    }

    /** The end of the response says that the endpoint has failed, as gRPC does. Counts like the status 500. */
    public void failedAfterHead(InetAddress client) {
        if (current != null && status < 500) {
            status = 500;
            trials.responded(upstream, current, status, client, loop.now());
        }
    }

    /** A connection was made. The endpoint becomes that of the current attempt, if it was set aside for a quicker one. */
    public void connected(Endpoint endpoint, long tookNanos) {
        endpoint.state().connected(loop.now());
        endpoint.state().connectPatience().connected(tookNanos);
        if (current != endpoint) {
            begin(endpoint);
        }
    }

    /**
     * Connecting to an endpoint failed, which ends the attempt. Logs the fault if it is new, because only the application's owner can
     * fix it.
     */
    public void connectFailed(Endpoint endpoint, Throwable cause) {
        // A later snapshot may have the successor of an endpoint that was withdrawn meanwhile.
        endpointExpected |= TunnelException.isMissing(cause) || endpoint.state().retired();
        boolean tls = cause instanceof EndpointTlsException;
        boolean busy = cause instanceof ConnectTimeoutException
                && endpoint.state().health().ejection().isBusy(loop.now())
                && busyConnects++ < MAX_BUSY_CONNECTS;
        if (busy) {
            // Only its backlog is full. The request tries it again, unless another endpoint is better.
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
     * Ends the current attempt, because its endpoint is a child that has given the request back untouched. Wakes nobody in the
     * queue: they would be given back too, and wake each other without a pause.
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
                endpoint.state().streams(-1);
            }
            stream = false;
            openEnded = false;
            pick.release(endpoint.state());
            endpoint.state().attemptEnded();
            Upstream of = upstream;
            if (wake && of != null && of.isLimited()) {
                // Those in front may wait for another endpoint, which is theirs.
                of.queue().wake(of.balancer().binds() ? Integer.MAX_VALUE : 1);
            }
            endpoint.state().counters().ended(loop.index(), status, loop.now());
            if (status == 0 && outcome == Outcome.TIMEOUT) {
                endpoint.state().responseTime().observe(loop.now() - begunNanos, true, loop.now());
            }
            if (outcome != Outcome.ANSWERED && outcome != Outcome.ABANDONED) {
                sent.failed();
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

    /** Number of endpoints tried after the first. */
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
        session = null;
        busyConnects = 0;
        awaitedWorker = null;
    }
}
