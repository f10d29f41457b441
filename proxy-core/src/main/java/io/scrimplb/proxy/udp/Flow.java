package io.scrimplb.proxy.udp;

import io.netty.buffer.ByteBuf;
import io.netty.channel.socket.DatagramChannel;
import io.scrimplb.proxy.telemetry.AccessLog;
import io.scrimplb.proxy.telemetry.AccessRecord;
import io.scrimplb.proxy.telemetry.DropReason;
import io.scrimplb.proxy.telemetry.ErrorCause;
import io.scrimplb.proxy.telemetry.RequestSeverity;
import io.scrimplb.proxy.transport.Dialer;
import io.scrimplb.proxy.transport.loop.DatagramBurst;
import io.scrimplb.proxy.upstream.Upstream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The client side of a UDP flow, which consists of the datagrams between one client address and one local address.
 * Confined to the port's event loop.
 */
final class Flow implements DatagramBurst.Losses {
    /**
     * The default idle timeout, which matches Linux connection tracking. It allows a WireGuard client to lose three
     * keepalives in a row.
     */
    static final long IDLE_NANOS = TimeUnit.MINUTES.toNanos(2);

    /** The default idle timeout for a flow that has carried only one request, such as a DNS query. */
    static final long FIRST_IDLE_NANOS = TimeUnit.SECONDS.toNanos(30);

    final FlowKey key;
    final FlowRoute route;

    private final UdpPort port;
    private final int loop;
    private final long startMillis = System.currentTimeMillis();
    private final long startNanos;
    private Upstream upstream;

    /** The address to which replies are sent: the client or, in a tree, the parent load balancer. */
    private InetSocketAddress peer;

    private DatagramChannel socket;
    private long usedNanos;
    private long firstAnswerNanos = -1;
    private long bytesIn;
    private long bytesOut;
    private int retries;

    /**
     * Whether the flow is an ongoing conversation, as opposed to a single query. Set when the client sends again after
     * a reply, or is still sending after a second.
     */
    private boolean lasting;

    /**
     * Why the flow failed, or null if it has not.
     *
     * <p>A failed flow is kept until the next sweep, and drops its datagrams. If it were removed at once, each further
     * datagram would create a new flow and a log record.
     */
    private @Nullable ErrorCause failure;

    /** @param number see {@link Dialer#link} */
    Flow(UdpPort port, FlowKey key, Upstream upstream, DatagramChannel socket, InetSocketAddress peer, long number) {
        this.port = port;
        this.key = key;
        this.upstream = upstream;
        this.socket = socket;
        this.peer = peer;
        this.loop = port.loop.index();
        this.startNanos = port.loop.now();
        this.usedNanos = startNanos;
        this.route = new FlowRoute(this, port, number);
        upstream.counters().request(loop);
        port.listener.counters().opened(loop);
    }

    /** Handles a datagram from the client. The caller retains ownership of the buffer. */
    void received(DatagramChannel at, InetSocketAddress from, ByteBuf datagram) {
        socket = at;
        peer = from;
        usedNanos = port.loop.now();
        lasting |= firstAnswerNanos >= 0 || usedNanos - startNanos >= FlowRoute.SETTLE_NANOS;
        port.used(this, lasting);
        int bytes = datagram.readableBytes();
        bytesIn += bytes;
        upstream.counters().transferred(loop, bytes, 0);
        port.listener.counters().received(loop, bytes);
        forward(datagram);
    }

    void forward(ByteBuf datagram) {
        if (failure == null) {
            route.send(datagram);
        }
    }

    /** Forwards a datagram from the endpoint to the client. */
    void answer(ByteBuf datagram) {
        usedNanos = port.loop.now();
        if (firstAnswerNanos < 0) {
            firstAnswerNanos = usedNanos - startNanos;
        }
        port.used(this, false);
        int bytes = datagram.readableBytes();
        if (!sendToPeer(datagram)) {
            port.dropped(DropReason.CONGESTED);
            return;
        }
        bytesOut += bytes;
        upstream.counters().transferred(loop, 0, bytes);
        port.listener.counters().sent(loop, bytes);
    }

    private boolean sendToPeer(ByteBuf datagram) {
        try {
            return port.loop.datagrams().burst().send(socket, datagram, peer, this);
        } catch (IOException e) {
            // Just drop the reply. Send errors are to be expected, because a UDP client can forge a source address to
            // which there is no route.
            return false;
        }
    }

    @Override
    public void dropped(int datagrams, @Nullable Throwable cause) {
        for (int i = 0; i < datagrams; i++) {
            port.dropped(DropReason.CONGESTED);
        }
    }

    /**
     * Applies any configuration change to this flow. Returns false if the flow has failed, for example because its
     * client is no longer allowed to use the port.
     */
    boolean followRoutes() {
        Upstream now = port.upstream();
        if (failure == null && now != upstream) {
            if (now == null || !now.name().equals(upstream.name())) {
                fail(ErrorCause.LISTENER_GONE);
            } else if (now.awaitsList(port.context.clientAt(key.client()).getAddress(), null)) {
                // The flow has already been admitted to its endpoint. The next call checks it again.
                return true;
            } else if (!now.admits(port.context.clientAt(key.client()).getAddress(), null)) {
                fail(ErrorCause.NOT_ALLOWED);
            } else {
                upstream = now;
            }
        }
        return failure == null;
    }

    void fail(ErrorCause cause) {
        failure = cause;
        retries = route.retries();
        route.close(false);
    }

    /** Performs the periodic checks. Returns false if the flow must be ended. */
    boolean sweep(long nowNanos) {
        Duration own = upstream.endpointPolicy().timeouts().tunnelIdle().orElse(null);
        long idleNanos = own != null ? own.toNanos() : lasting ? IDLE_NANOS : FIRST_IDLE_NANOS;
        if (nowNanos - usedNanos >= idleNanos || !followRoutes()) {
            return false;
        }
        route.sweep(nowNanos);
        return true;
    }

    /** Closes the link to the endpoint, updates the counters and writes the access log record. */
    void end(@Nullable ErrorCause given) {
        ErrorCause cause = failure != null ? failure : given;
        retries = Math.max(retries, route.retries());
        route.close(port.isHandedOver());
        port.listener.counters().closed(loop);
        if (cause != null) {
            upstream.counters().countError(loop, cause);
            if (!cause.isByClient()) {
                upstream.counters().failed(loop);
            }
        }
        AccessLog receiver =
                port.context.accessLog().receiver(upstream.name(), RequestSeverity.of(0, cause, false), true);
        if (receiver != null) {
            receiver.write(new AccessRecord(
                    startMillis,
                    upstream.name(),
                    port.listener.name(),
                    port.listener.port(),
                    null,
                    null,
                    null,
                    "udp",
                    0,
                    bytesIn,
                    bytesOut,
                    key.client().getAddress(),
                    route.address(),
                    -1,
                    firstAnswerNanos,
                    usedNanos - startNanos,
                    retries,
                    cause,
                    null,
                    null,
                    null,
                    null,
                    null,
                    null));
        }
    }

    /**
     * Returns the state that another process needs to continue this flow, or null if there is nothing worth preserving.
     */
    @Nullable
    SavedFlow save() {
        SavedFlow.Route saved = route.save();
        InetSocketAddress at = socket.localAddress();
        return saved == null || at == null ? null : new SavedFlow(key, peer, at, lasting, saved);
    }

    void resume(SavedFlow saved) {
        lasting = saved.lasting();
        port.used(this, lasting);
        route.resume(saved.route());
    }

    Upstream upstream() {
        return upstream;
    }

    long usedNanos() {
        return usedNanos;
    }
}
