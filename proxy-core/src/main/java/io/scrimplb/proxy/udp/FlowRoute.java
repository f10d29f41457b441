package io.scrimplb.proxy.udp;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.endpoint.EndpointState;
import io.scrimplb.proxy.health.EndpointHealth;
import io.scrimplb.proxy.health.Liveness;
import io.scrimplb.proxy.health.Outcome;
import io.scrimplb.proxy.spec.ProxyProtocol;
import io.scrimplb.proxy.tcp.BalancedSession;
import io.scrimplb.proxy.telemetry.DropReason;
import io.scrimplb.proxy.telemetry.EndpointFact;
import io.scrimplb.proxy.telemetry.ErrorCause;
import io.scrimplb.proxy.transport.DatagramLink;
import io.scrimplb.proxy.transport.Dial;
import io.scrimplb.proxy.transport.Dialer;
import io.scrimplb.proxy.transport.TunnelException;
import io.scrimplb.proxy.transport.address.ClientAddresses;
import io.scrimplb.proxy.transport.address.ProxyHeader;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.upstream.Attempt;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The endpoint side of a UDP flow. It selects an endpoint, maintains the link to it, and detaches when the endpoint
 * goes away. Datagrams are queued while there is no link. Confined to the port's event loop.
 */
final class FlowRoute implements DatagramLink.Events {
    /**
     * How long to wait for a reply or an error after a flow's first datagram. If neither arrives, the endpoint is
     * assumed to be reachable. Until then, the flow counts as a request in flight.
     */
    static final long SETTLE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * A UDP flow stays with a draining or removed endpoint while that endpoint keeps replying. It detaches once no
     * datagram has come from the endpoint for this long.
     */
    static final long LEAVE_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final Flow flow;
    private final UdpPort port;
    private final Loop loop;
    private final Attempt attempt;
    private final Backlog backlog;
    private final long number;

    /**
     * The endpoint that gets this client's datagrams, or null if there is none. Also null if we inherited an open
     * socket from the previous process but do not know its endpoint.
     */
    private @Nullable Endpoint endpoint;

    /** The address of the most recently used endpoint. */
    private @Nullable InetSocketAddress address;

    private @Nullable DatagramLink link;

    /**
     * The PROXY header to prepend to each datagram. It is set only if the endpoint is a child load balancer, and is
     * null for an application endpoint.
     */
    private byte @Nullable [] header;

    /**
     * A copy of the first datagram, so that it can be resent to another endpoint if this endpoint's port turns out to
     * be closed. The copy is dropped when a reply arrives or a second datagram is sent.
     */
    private byte @Nullable [] spare;

    private boolean settled;
    private long openedNanos;

    /**
     * The last time that the endpoint was in service or sent a reply. A client stays with an out-of-service endpoint
     * until the endpoint has been silent for two seconds.
     */
    private long wantedNanos;

    /** @param number see {@link Dialer#link} */
    FlowRoute(Flow flow, UdpPort port, long number) {
        this.flow = flow;
        this.port = port;
        this.loop = port.loop;
        this.number = number;
        this.attempt = new Attempt(loop, port.context.trials());
        this.backlog = new Backlog(port.waiting);
    }

    /** Forwards a datagram from the client, or queues it if the link is not open. */
    void send(ByteBuf datagram) {
        if (endpoint != null && endpoint.state().health().isHeld()) {
            leave();
        }
        DatagramLink present = link;
        if (present != null && present.isOpen()) {
            boolean sent =
                    header == null ? present.send(datagram) : present.send(withHeader(ByteBufUtil.getBytes(datagram)));
            if (sent) {
                spare = null;
            } else if (link == present) {
                port.dropped(DropReason.CONGESTED);
            } else {
                // UDP reports errors late, so this failure belongs to an earlier datagram. The current datagram was
                // never sent; retry it on a new link.
                flow.forward(datagram);
            }
        } else if (!backlog.add(datagram)) {
            port.dropped(DropReason.CONGESTED);
        } else if (present == null && !attempt.isWaiting()) {
            connect();
        }
    }

    private byte[] withHeader(byte[] datagram) {
        byte[] first = header;
        return first == null
                ? datagram
                : ByteBuffer.allocate(first.length + datagram.length)
                        .put(first)
                        .put(datagram)
                        .array();
    }

    /**
     * Reopens a lost link if its endpoint is still usable. Otherwise opens a link to an endpoint selected by the
     * balancer.
     */
    private void connect() {
        if (port.context.routesExpired(loop.now()) || !flow.followRoutes()) {
            return;
        }
        EndpointState last = endpoint == null ? null : endpoint.state();
        if (endpoint != null
                && last != null
                && !last.retired()
                && last.health().liveness(loop.now()) == Liveness.RUNNING
                && !last.health().isHeld()) {
            open(endpoint);
        } else {
            leave();
            begin();
            tryNextEndpoint(ErrorCause.NO_ENDPOINT);
        }
    }

    private void begin() {
        InetAddress client = flow.key.client().getAddress();
        attempt.setUpstream(flow.upstream());
        attempt.setOrigin(client, port.listener.version());
        if (flow.upstream().balancer().reads()) {
            attempt.describe(new BalancedSession(client));
        }
    }

    private void tryNextEndpoint(ErrorCause failure) {
        Endpoint found = attempt.pickNext();
        if (found != null) {
            open(found);
        } else if (!attempt.waitForEndpoint(this::recheck)) {
            flow.fail(failure);
        }
    }

    /** Resumes a waiting flow if the application now has an endpoint. */
    private void recheck() {
        if (!attempt.isWaiting() || port.isHandedOver() || !flow.followRoutes()) {
            return;
        }
        if (attempt.hasWaited()) {
            flow.fail(ErrorCause.NO_ENDPOINT);
        } else if (attempt.recheck(flow.upstream())) {
            tryNextEndpoint(ErrorCause.CONNECT_FAILED);
        }
    }

    private void open(Endpoint to) {
        use(to);
        Duration timeout = port.context.snapshot().connectTimeout(flow.upstream());
        boolean stranger = !to.isChild() && !flow.upstream().hasAllowList();
        port.dialer.link(loop, new Dial(to.address(), timeout, null).withStranger(stranger), number, newLink());
    }

    private void use(Endpoint to) {
        endpoint = to;
        address = to.address();
        header = to.isChild()
                ? ProxyHeader.encode(ProxyProtocol.V2, new ClientAddresses(flow.key.client(), flow.key.local(), false))
                : null;
    }

    private DatagramLink newLink() {
        DatagramLink created = new DatagramLink(this);
        link = created;
        return created;
    }

    @Override
    public void opened() {
        DatagramLink present = Objects.requireNonNull(link);
        settled = false;
        openedNanos = loop.tick();
        wantedNanos = openedNanos;
        boolean first = true;
        byte[] next;
        while (link == present && (next = backlog.poll()) != null) {
            if (present.send(withHeader(next))) {
                spare = first && next.length <= Backlog.FREE_BYTES ? next : null;
                first = false;
            } else {
                port.dropped(DropReason.CONGESTED);
            }
        }
    }

    @Override
    public void received(ByteBuf datagram) {
        wantedNanos = loop.tick();
        spare = null;
        if (!settled) {
            settle();
        }
        flow.answer(datagram);
    }

    /**
     * Marks the endpoint as reachable. Called on its first reply. Since some UDP applications never reply, it is also
     * called once the link has been open for a while without an error.
     */
    private void settle() {
        settled = true;
        attempt.openEnded(true);
        if (endpoint != null) {
            endpoint.state().connected(loop.now());
        }
    }

    @Override
    public void failed(Throwable cause) {
        loop.tick();
        Endpoint failing = endpoint;
        link = null;
        endpoint = null;
        if (spare != null) {
            backlog.putBack(spare);
            spare = null;
        }
        if (TunnelException.isFull(cause)) {
            port.onTunnelFull();
            flow.fail(ErrorCause.OVERLOADED);
            return;
        }
        if (failing != null) {
            attempt.connectFailed(failing, cause);
        }
        if (failing == null || backlog.isEmpty() || port.isHandedOver()) {
            leave();
        } else if (flow.followRoutes()) {
            attempt.setUpstream(flow.upstream());
            tryNextEndpoint(ErrorCause.CONNECT_FAILED);
        }
    }

    @Override
    public void lost() {
        link = null;
        spare = null;
    }

    @Override
    public void dropped(int datagrams) {
        flow.dropped(datagrams, null);
    }

    void sweep(long nowNanos) {
        DatagramLink present = link;
        if (attempt.isWaiting()) {
            recheck();
        } else if (present == null && (endpoint != null || !backlog.isEmpty())) {
            connect();
        } else if (present != null && present.isOpen()) {
            if (!settled && nowNanos - openedNanos >= SETTLE_NANOS) {
                settle();
            }
            review(nowNanos);
        }
    }

    /** Detaches the flow from its endpoint if the endpoint should no longer receive traffic. */
    private void review(long nowNanos) {
        if (endpoint == null || endpoint.state().retired()) {
            // The endpoint is gone, so look for another with the same address. Its cluster member may just have
            // restarted under a new ID.
            rejoin(other -> other.address().equals(address));
        }
        if (isWanted()) {
            wantedNanos = nowNanos;
        }
        EndpointHealth health =
                endpoint == null || !settled ? null : endpoint.state().health();
        if (nowNanos - wantedNanos >= LEAVE_NANOS || (health != null && health.isHeld())) {
            leave();
        } else if (health != null && health.has(EndpointFact.LEAVING)) {
            // Report this UDP session as finished, so that it does not delay the backend's shutdown. Keep forwarding
            // datagrams anyway, because the application itself may go on running.
            attempt.end(Outcome.ANSWERED);
        } else if (health != null && endpoint != null && attempt.endpoint() == null) {
            count(endpoint);
        }
    }

    private boolean isWanted() {
        List<Endpoint> all = flow.upstream().endpoints();
        if (endpoint == null || endpoint.state().retired()) {
            return all.isEmpty();
        }
        EndpointHealth health = endpoint.state().health();
        return !health.outOfService()
                && !(health.has(EndpointFact.UNHEALTHY) && all.stream().anyMatch(Endpoint::fit));
    }

    private void rejoin(Predicate<Endpoint> isSame) {
        for (Endpoint same : flow.upstream().endpoints()) {
            if (isSame.test(same)) {
                use(same);
                count(same);
                return;
            }
        }
    }

    private void count(Endpoint at) {
        attempt.reset();
        begin();
        attempt.beginWith(at);
        attempt.openEnded(true);
    }

    /** Detaches the flow from its endpoint. The next datagram triggers a new endpoint selection. */
    private void leave() {
        if (link != null) {
            link.close(false);
        }
        link = null;
        endpoint = null;
        spare = null;
        attempt.reset();
    }

    /**
     * Closes the link to the endpoint and discards the queued datagrams.
     *
     * @param goesOn whether the flow may have been handed over to a replacement process
     */
    void close(boolean goesOn) {
        if (link != null) {
            link.close(goesOn);
        }
        leave();
        backlog.clear();
    }

    /**
     * Enables or disables reading from the endpoint. Reading is disabled while the flow is handed over to a replacement
     * process, so that the new process receives the pending datagrams.
     */
    void read(boolean on) {
        if (link != null) {
            link.read(on);
        }
    }

    /** Returns the state that another process needs to continue the flow, or null if there is no endpoint. */
    SavedFlow.@Nullable Route save() {
        InetSocketAddress to = address;
        return to == null || (link == null && endpoint == null)
                ? null
                : new SavedFlow.Route(
                        to,
                        endpoint == null ? "" : endpoint.key().member(),
                        number,
                        link == null ? -1 : link.descriptor());
    }

    /** Restores the state saved by the previous process. */
    void resume(SavedFlow.Route saved) {
        address = saved.endpoint();
        rejoin(saved::leadsTo);
        if (saved.descriptor() >= 0) {
            port.dialer.adopt(loop, saved.descriptor(), saved.endpoint(), newLink());
        } else if (endpoint != null) {
            open(endpoint);
        }
    }

    @Nullable
    InetSocketAddress address() {
        return address;
    }

    int retries() {
        return attempt.retries();
    }

    int waitingBytes() {
        return backlog.takenBytes();
    }
}
