package io.scrimplb.proxy.routing;

import io.scrimplb.proxy.cache.ObjectStore;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.telemetry.AccessLog;
import io.scrimplb.proxy.telemetry.ApplicationCounters;
import io.scrimplb.proxy.telemetry.RequestCounters;
import io.scrimplb.proxy.telemetry.StripedCounters;
import io.scrimplb.proxy.transport.address.NetworkSet;
import io.scrimplb.proxy.upstream.EndpointTrials;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** The state shared by all connections of a proxy. Thread-safe. */
public final class ProxyContext {

    /** The kinds of work in progress, which a shutdown treats differently. */
    public enum Activity {
        REQUEST,
        /** A request that began after {@link #markShutdown}, and that its client can safely repeat. */
        LATE_REPEATABLE,
        /** Any other request that began after {@link #markShutdown}. */
        LATE_UNREPEATABLE,
        /** A WebSocket, event stream or TCP session, which may never end. */
        STREAM
    }

    private static final InetAddress UNKNOWN_CLIENT = new InetSocketAddress("0.0.0.0", 0).getAddress();

    private final Supplier<Snapshot> snapshots;
    private final AccessLog accessLog;
    private final ApplicationCounters unattributed;
    private final BannedClients bans;
    private final ObjectStore store;
    private final StripedCounters activity;

    private final EndpointTrials trials = new EndpointTrials();
    private final UntrustedProxies untrustedProxies = new UntrustedProxies();
    private final AtomicLong accessChanges = new AtomicLong();
    private volatile NetworkSet parents = NetworkSet.NONE;
    private volatile Predicate<InetAddress> relays = address -> false;
    private volatile boolean shuttingDown;
    private volatile boolean draining;
    private volatile long routesExpireNanos = System.nanoTime() + Long.MAX_VALUE / 2;
    private final long firstRequestNanos;
    private volatile long lastRequestNanos;

    /** Creates a context that stores neither files nor responses. */
    public ProxyContext(Supplier<Snapshot> snapshots, AccessLog accessLog, int loops, Duration patience) {
        this(snapshots, accessLog, loops, patience, ObjectStore.none());
    }

    /** @param patience how long a draining connection waits for a request that may already be in transit */
    public ProxyContext(
            Supplier<Snapshot> snapshots, AccessLog accessLog, int loops, Duration patience, ObjectStore store) {
        this.store = store;
        this.snapshots = snapshots;
        this.accessLog = accessLog;
        this.unattributed = new ApplicationCounters(RequestCounters.NO_APPLICATION, loops);
        this.bans = new BannedClients(snapshots);
        this.activity = new StripedCounters(loops, Activity.values().length);
        this.firstRequestNanos = patience.toNanos();
        this.lastRequestNanos = firstRequestNanos;
    }

    /** The current snapshot. An exchange reads it once and keeps it. */
    public Snapshot snapshot() {
        return snapshots.get();
    }

    /**
     * Returns a number that grows after anything that may have taken access away. Running requests and TCP sessions
     * compare it at each sweep.
     */
    public long accessChanges() {
        return accessChanges.get();
    }

    public void countAccessChange() {
        accessChanges.incrementAndGet();
    }

    /** Returns whether the routes may be out of date. While they are, new requests and TCP sessions have to wait. */
    public boolean routesExpired(long nowNanos) {
        return nowNanos - routesExpireNanos >= 0;
    }

    /** @param nanos the expiry time, as a {@link System#nanoTime()} value */
    public void expireRoutesAt(long nanos) {
        routesExpireNanos = nanos;
    }

    public AccessLog accessLog() {
        return accessLog;
    }

    /** Returns the counters for errors that do not belong to any application. */
    public ApplicationCounters unattributed() {
        return unattributed;
    }

    public ObjectStore store() {
        return store;
    }

    public BannedClients bans() {
        return bans;
    }

    public UntrustedProxies untrustedProxies() {
        return untrustedProxies;
    }

    /** Returns the registry of endpoints that need background probes. */
    public EndpointTrials trials() {
        return trials;
    }

    /** Counts the start of an exchange or TCP session on the given loop. */
    public void begun(int loop, Activity kind) {
        activity.add(loop, kind.ordinal(), 1);
    }

    public void ended(int loop, Activity kind) {
        activity.add(loop, kind.ordinal(), -1);
    }

    /** Number of exchanges and TCP sessions in progress. */
    public int active() {
        return active(Activity.REQUEST)
                + active(Activity.LATE_REPEATABLE)
                + active(Activity.LATE_UNREPEATABLE)
                + active(Activity.STREAM);
    }

    public int active(Activity kind) {
        return (int) activity.sum(kind.ordinal());
    }

    /** Returns the kind of a request that begins now. */
    public Activity newRequest(RequestHead head) {
        if (!shuttingDown) {
            return Activity.REQUEST;
        }
        return head.idempotent() ? Activity.LATE_REPEATABLE : Activity.LATE_UNREPEATABLE;
    }

    /** Counts further requests separately from those in flight. They are served as before. */
    public void markShutdown() {
        shuttingDown = true;
    }

    /** @param next tests, on an event loop, whether a peer relays clients without naming them */
    public void setRelays(Predicate<InetAddress> next) {
        relays = next;
    }

    /** Returns the address by which a peer is judged and logged: its own, or 0.0.0.0 if it is a relay. */
    public InetSocketAddress clientAt(InetSocketAddress peer) {
        return relays.test(peer.getAddress()) ? new InetSocketAddress(UNKNOWN_CLIENT, peer.getPort()) : peer;
    }

    /**
     * Returns whether the proxy is shutting down, so that it finishes requests in progress but accepts no new requests.
     */
    public boolean draining() {
        return draining;
    }

    /** Returns whether the listener is draining, meaning that its connections must close once they are idle. */
    public boolean drains(ListenerHandle listener) {
        return draining || listener.retired();
    }

    /**
     * Starts draining, so that each client connection closes once it has nothing in flight.
     *
     * @param closeIdleNow whether idle keep-alive connections are closed immediately
     */
    public void drain(boolean closeIdleNow) {
        lastRequestNanos = closeIdleNow ? 0 : firstRequestNanos;
        draining = true;
    }

    /**
     * Returns how long a shutdown waits for the first request on a new connection. A client that has just connected is
     * probably about to send a request.
     */
    public long firstRequestNanos() {
        return firstRequestNanos;
    }

    /**
     * Returns how long an idle keep-alive connection stays open while draining. Closing it at once would lose a request
     * that is already in transit.
     */
    public long lastRequestNanos() {
        return lastRequestNanos;
    }

    /** Returns the networks from which parent load balancers may connect. */
    public NetworkSet parents() {
        return parents;
    }

    public void setParents(NetworkSet next) {
        parents = next;
    }
}
