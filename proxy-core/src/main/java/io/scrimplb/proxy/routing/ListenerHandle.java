package io.scrimplb.proxy.routing;

import io.scrimplb.proxy.telemetry.ListenerCounters;
import org.jspecify.annotations.Nullable;

/**
 * Identifies a listener to its connections. It outlives snapshot swaps and the listener itself, and snapshots use it as
 * an identity key. Thread-safe.
 */
public final class ListenerHandle {
    /**
     * How long snapshots retain a closed listener's routes. This gives a just-accepted connection time to complete its
     * handshake and send a request head.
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

    /** Returns whether the listener serves parent load balancers instead of clients. */
    public boolean forParents() {
        return version != null;
    }

    /** Returns the endpoint version that parents reach through this listener, or null for a client-facing listener. */
    public @Nullable String version() {
        return version;
    }

    /** Returns whether HTTP/3 is currently served on the matching UDP port, and so may be advertised. */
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
