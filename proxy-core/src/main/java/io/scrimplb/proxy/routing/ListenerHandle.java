package io.scrimplb.proxy.routing;

import io.scrimplb.proxy.telemetry.ListenerCounters;
import org.jspecify.annotations.Nullable;

/**
 * A listener as its connections know it. Outlives swaps and the listener itself. Snapshots use it as a key, by identity. Any
 * thread.
 */
public final class ListenerHandle {
    /**
     * How long snapshots keep the routes of a closed listener. Connections that were accepted just before need them: long
     * enough for a handshake and a request head.
     */
    private static final long REMEMBERED_NANOS = 10_000_000_000L;

    private final String name;
    private final ListenerCounters counters;
    private final @Nullable String version;
    private volatile boolean retired;
    private volatile boolean http3;
    private long retiredNanos;

    /** A listener for clients. */
    public ListenerHandle(String name, ListenerCounters counters) {
        this(name, counters, null);
    }

    /** @param version as in {@link #version} */
    public ListenerHandle(String name, ListenerCounters counters, @Nullable String version) {
        this.version = version;
        this.name = name;
        this.counters = counters;
    }

    public String name() {
        return name;
    }

    public ListenerCounters counters() {
        return counters;
    }

    /** Whether it serves the parents in a tree of load balancers, and no clients. */
    public boolean forParents() {
        return version != null;
    }

    /** The version of the endpoints that parents reach here; null if it serves clients. */
    public @Nullable String version() {
        return version;
    }

    /** Whether the UDP port with the listener's number serves HTTP/3 now, so that clients may be told of it. */
    public boolean http3() {
        return http3;
    }

    public void http3(boolean served) {
        http3 = served;
    }

    /** Whether the listener was closed. Its connections close as soon as nothing is in flight. */
    public boolean retired() {
        return retired;
    }

    public void retire() {
        retiredNanos = System.nanoTime();
        retired = true;
    }

    /** Whether the listener was closed so long ago that no snapshot needs its routes. */
    public boolean forgotten(long nowNanos) {
        return retired && nowNanos - retiredNanos > REMEMBERED_NANOS;
    }
}
