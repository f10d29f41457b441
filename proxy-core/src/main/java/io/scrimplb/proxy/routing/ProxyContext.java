package io.scrimplb.proxy.routing;

import io.scrimplb.proxy.telemetry.AccessLog;
import io.scrimplb.proxy.telemetry.ApplicationCounters;
import io.scrimplb.proxy.telemetry.RequestCounters;
import io.scrimplb.proxy.telemetry.StripedCounters;
import io.scrimplb.proxy.transport.TrustedNetworks;
import io.scrimplb.proxy.upstream.EndpointTrials;
import java.time.Duration;
import java.util.function.Supplier;

/** What all connections of a proxy share. Any thread. */
public final class ProxyContext {

    private static final int BEGUN = 0;
    private static final int ENDED = 1;

    private final Supplier<Snapshot> snapshots;
    private final AccessLog accessLog;
    private final ApplicationCounters unattributed;
    private final BannedClients bans;
    private final StripedCounters activity;

    private final EndpointTrials trials = new EndpointTrials();
    private volatile TrustedNetworks parents = TrustedNetworks.NONE;
    private volatile boolean draining;
    private volatile long routesExpireNanos = System.nanoTime() + Long.MAX_VALUE / 2;
    private final long firstRequestNanos;
    private volatile long lastRequestNanos;

    /**
     * @param patience how long a connection that has to close waits for a request that may be on its way
     */
    public ProxyContext(Supplier<Snapshot> snapshots, AccessLog accessLog, int loops, Duration patience) {
        this.snapshots = snapshots;
        this.accessLog = accessLog;
        this.unattributed = new ApplicationCounters(RequestCounters.NO_APPLICATION, loops);
        this.bans = new BannedClients(snapshots);
        this.activity = new StripedCounters(loops, 2);
        this.firstRequestNanos = patience.toNanos();
        this.lastRequestNanos = firstRequestNanos;
    }

    /** The current snapshot. An exchange reads it once and keeps it. */
    public Snapshot snapshot() {
        return snapshots.get();
    }

    /** Whether the snapshot may be out of date, so that new requests and TCP sessions have to wait. */
    public boolean routesExpired(long nowNanos) {
        return nowNanos - routesExpireNanos >= 0;
    }

    /** @param nanos as {@link System#nanoTime()} */
    public void expireRoutesAt(long nanos) {
        routesExpireNanos = nanos;
    }

    public AccessLog accessLog() {
        return accessLog;
    }

    /** Counts errors that belong to no application. */
    public ApplicationCounters unattributed() {
        return unattributed;
    }

    public BannedClients bans() {
        return bans;
    }

    /** The endpoints that have to be tried in the background. */
    public EndpointTrials trials() {
        return trials;
    }

    /** An exchange or a TCP session began on this loop. */
    public void begun(int loop) {
        activity.add(loop, BEGUN, 1);
    }

    public void ended(int loop) {
        activity.add(loop, ENDED, 1);
    }

    /** Number of exchanges and TCP sessions in progress. */
    public int active() {
        long ended = activity.sum(ENDED);
        return (int) Math.max(0, activity.sum(BEGUN) - ended);
    }

    /** Whether the proxy is stopping: exchanges in progress are completed, and connections accept no further ones. */
    public boolean draining() {
        return draining;
    }

    /** Whether the connections of a listener have to close as soon as nothing is in flight. */
    public boolean drains(ListenerHandle listener) {
        return draining || listener.retired();
    }

    /**
     * From now on all client connections close as soon as nothing is in flight.
     *
     * @param hurry whether used connections that are idle close at once
     */
    public void drain(boolean hurry) {
        lastRequestNanos = hurry ? 0 : firstRequestNanos;
        draining = true;
    }

    /**
     * How long a new connection that has to close waits for its first request. The client is about to send it and cannot know
     * that it is too late.
     */
    public long firstRequestNanos() {
        return firstRequestNanos;
    }

    /**
     * How long a used connection that has to close waits for one more request. The client may have sent it already, and
     * it would be lost.
     */
    public long lastRequestNanos() {
        return lastRequestNanos;
    }

    /** Who may connect to the listeners for parents. */
    public TrustedNetworks parents() {
        return parents;
    }

    public void parents(TrustedNetworks next) {
        parents = next;
    }
}
