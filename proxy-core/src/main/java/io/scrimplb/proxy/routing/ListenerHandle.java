package io.scrimplb.proxy.routing;

import io.scrimplb.proxy.filter.Responder;
import io.scrimplb.proxy.telemetry.ListenerCounters;
import org.jspecify.annotations.Nullable;

/**
 * A stable reference to a listener. Connections use this handle to look up their routes in the current snapshot. A
 * handle stays valid when the configuration changes or the listener closes. Compared by identity. Thread-safe.
 */
public final class ListenerHandle {
    /**
     * How long to keep the routes of a closed listener. A client that connected at the last moment needs time to finish
     * its handshake and send its request.
     */
    private static final long REMEMBERED_NANOS = 10_000_000_000L;

    private final String name;
    private final int port;
    private final ListenerCounters counters;
    private final @Nullable String version;
    private final @Nullable Responder responder;
    private volatile boolean retired;
    private volatile boolean http3;
    private long retiredNanos;

    /** Creates a handle for a listener that serves ordinary clients, as opposed to parent load balancers. */
    public ListenerHandle(String name, int port, ListenerCounters counters) {
        this(name, port, counters, null);
    }

    /**
     * @param version the application version that the listener serves to parent load balancers, or null if it serves
     *     ordinary clients
     */
    public ListenerHandle(String name, int port, ListenerCounters counters, @Nullable String version) {
        this(name, port, counters, version, null);
    }

    /**
     * Creates a handle for incoming connections from load balancers. Their requests go straight to {@code responder},
     * without routing or filters.
     */
    public ListenerHandle(ListenerCounters counters, Responder responder) {
        this("", 0, counters, null, responder);
    }

    private ListenerHandle(
            String name, int port, ListenerCounters counters, @Nullable String version, @Nullable Responder responder) {
        this.responder = responder;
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

    /** Returns the responder that answers all requests, or null if requests are routed and filtered. */
    public @Nullable Responder responder() {
        return responder;
    }

    /** Returns whether the listener serves parent load balancers instead of clients. */
    public boolean forParents() {
        return version != null;
    }

    /**
     * Returns null for an ordinary listener. A listener that receives traffic from parent load balancers serves only
     * one application version, and returns that version.
     */
    public @Nullable String version() {
        return version;
    }

    /** Returns whether HTTP/3 is currently served on the matching UDP port, and so may be advertised. */
    public boolean http3() {
        return http3;
    }

    public void setHttp3(boolean served) {
        http3 = served;
    }

    /** Whether the listener was closed. Its connections close as soon as nothing is in flight. */
    public boolean retired() {
        return retired;
    }

    public void retire(long nowNanos) {
        retiredNanos = nowNanos;
        retired = true;
    }

    /**
     * Returns whether a closed listener's routes can now be discarded. They are kept briefly for connections accepted
     * at the last moment.
     */
    public boolean forgotten(long nowNanos) {
        return retired && nowNanos - retiredNanos > REMEMBERED_NANOS;
    }
}
