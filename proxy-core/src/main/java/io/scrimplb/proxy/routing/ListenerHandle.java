package io.scrimplb.proxy.routing;

import io.scrimplb.proxy.telemetry.ListenerCounters;
import org.jspecify.annotations.Nullable;

/**
 * A stable reference to a listener. Each connection keeps the handle of the listener that accepted it, and uses it to
 * look up its routes in the current snapshot. A handle stays valid across configuration changes, and even after the
 * listener has closed. Compared by identity. Thread-safe.
 */
public final class ListenerHandle {
    /**
     * How long snapshots retain a closed listener's routes. This gives a just-accepted connection time to complete its
     * handshake and send a request head.
     */
    private static final long REMEMBERED_NANOS = 10_000_000_000L;

    private final String name;
    private final int port;
    private final ListenerCounters counters;
    private final @Nullable String version;
    private volatile boolean retired;
    private volatile boolean http3;
    private long retiredNanos;

    /** Creates a handle for a listener that serves ordinary clients, as opposed to parent load balancers. */
    public ListenerHandle(String name, int port, ListenerCounters counters) {
        this(name, port, counters, null);
    }

    /** @param version as in {@link #version} */
    public ListenerHandle(String name, int port, ListenerCounters counters, @Nullable String version) {
        this.version = version;
        this.name = name;
        this.port = port;
        this.counters = counters;
    }

    public String name() {
        return name;
    }

    /** Returns the configured port, which is 0 if the operating system chooses one. */
    public int port() {
        return port;
    }

    public ListenerCounters counters() {
        return counters;
    }

    /** Returns whether the listener serves parent load balancers instead of clients. */
    public boolean forParents() {
        return version != null;
    }

    /**
     * Returns the application version to which this listener forwards, or null if it serves ordinary clients. A parent
     * load balancer selects a version by connecting to that version's listener.
     */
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

    /**
     * Returns whether a closed listener's routes can be discarded. They are kept briefly after it closes, for
     * connections that it had just accepted.
     */
    public boolean forgotten(long nowNanos) {
        return retired && nowNanos - retiredNanos > REMEMBERED_NANOS;
    }
}
