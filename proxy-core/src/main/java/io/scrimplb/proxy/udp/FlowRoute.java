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
import io.scrimplb.proxy.transport.ClientAddresses;
import io.scrimplb.proxy.transport.DatagramLink;
import io.scrimplb.proxy.transport.Dial;
import io.scrimplb.proxy.transport.Dialer;
import io.scrimplb.proxy.transport.Loop;
import io.scrimplb.proxy.transport.ProxyHeader;
import io.scrimplb.proxy.transport.TunnelException;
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
 * The endpoint's side of a flow: chooses the endpoint, keeps the link to it, and leaves it when it is gone. Datagrams wait while there is no
 * link. Belongs to the event loop of the port.
 */
final class FlowRoute implements DatagramLink.Events {
    /** Time in which an endpoint answers or refuses the first datagram. So long a flow counts as a request, for which a deploy waits. */
    static final long SETTLE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** A flow leaves an endpoint that drains or was removed when that has sent nothing for so long. */
    static final long LEAVE_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final Flow flow;
    private final UdpPort port;
    private final Loop loop;
    private final Attempt attempt;
    private final Backlog backlog;
    private final long number;

    /** Null while there is none, and if only the process before this one knew it. */
    private @Nullable Endpoint endpoint;

    /** That of the last endpoint. */
    private @Nullable InetSocketAddress address;

    private @Nullable DatagramLink link;

    /** The PROXY header that a child in a tree gets before each datagram; null for an application. */
    private byte @Nullable [] header;

    /** The only datagram that the link has sent. If the port is closed, nobody has got it, and another endpoint may. */
    private byte @Nullable [] spare;

    private boolean settled;
    private long openedNanos;

    /** When there was last a reason to stay. */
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

    /** Sends a datagram of the client, or lets it wait. */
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
                // The kernel has reported the refusal of an earlier datagram instead of sending this one.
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

    /** Opens a link to the endpoint whose link was lost, or else to the balancer's choice. */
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
            next(ErrorCause.NO_ENDPOINT);
        }
    }

    private void begin() {
        InetAddress client = flow.key.client().getAddress();
        attempt.of(flow.upstream());
        attempt.from(client, port.listener.version());
        if (flow.upstream().balancer().reads()) {
            attempt.describe(new BalancedSession(client));
        }
    }

    private void next(ErrorCause failure) {
        Endpoint found = attempt.next();
        if (found != null) {
            open(found);
        } else if (!attempt.waitForEndpoint(this::recheck)) {
            flow.fail(failure);
        }
    }

    /** Goes on if the application now has an endpoint. */
    private void recheck() {
        if (!attempt.isWaiting() || port.isHandedOver() || !flow.followRoutes()) {
            return;
        }
        if (attempt.hasWaited()) {
            flow.fail(ErrorCause.NO_ENDPOINT);
        } else if (attempt.recheck(flow.upstream())) {
            next(ErrorCause.CONNECT_FAILED);
        }
    }

    private void open(Endpoint to) {
        use(to);
        Duration timeout = port.context.snapshot().connectTimeout(flow.upstream());
        port.dialer.link(loop, new Dial(to.address(), timeout, null), number, newLink());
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

    /** Silence is as good as an answer, since some applications never answer. */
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
            port.tunnelIsFull();
            flow.fail(ErrorCause.OVERLOADED);
            return;
        }
        if (failing != null) {
            attempt.connectFailed(failing, cause);
        }
        if (failing == null || backlog.isEmpty() || port.isHandedOver()) {
            leave();
        } else if (flow.followRoutes()) {
            attempt.of(flow.upstream());
            next(ErrorCause.CONNECT_FAILED);
        }
    }

    @Override
    public void lost() {
        link = null;
        spare = null;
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

    /** Leaves an endpoint that should lose its flows. */
    private void review(long nowNanos) {
        if (endpoint == null || endpoint.state().retired()) {
            // The member of an application may restart, and then offer it under another id.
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
            // The member need not wait. Its application may go on without it.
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
        attempt.first(at);
        attempt.openEnded(true);
    }

    /** The next datagram chooses an endpoint anew. */
    private void leave() {
        if (link != null) {
            link.close(false);
        }
        link = null;
        endpoint = null;
        spare = null;
        attempt.reset();
    }

    /** @param goesOn whether another process may continue the flow */
    void close(boolean goesOn) {
        if (link != null) {
            link.close(goesOn);
        }
        leave();
        backlog.clear();
    }

    /** Sets whether the endpoint's datagrams are read, or wait for another process. */
    void read(boolean on) {
        if (link != null) {
            link.read(on);
        }
    }

    /** What another process needs to go on; null if there is no endpoint. */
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

    /** Goes on where another process has stopped. */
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
