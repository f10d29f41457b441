package io.scrimplb.proxy.udp;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.DatagramPacket;
import io.netty.util.concurrent.Future;
import io.scrimplb.proxy.routing.ListenerHandle;
import io.scrimplb.proxy.routing.ProxyContext;
import io.scrimplb.proxy.spec.TunnelAddress;
import io.scrimplb.proxy.telemetry.DropReason;
import io.scrimplb.proxy.telemetry.ErrorCause;
import io.scrimplb.proxy.transport.Dialer;
import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.transport.loop.AbstractSweepable;
import io.scrimplb.proxy.transport.loop.Footprint;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.port.DatagramService;
import io.scrimplb.proxy.transport.port.DatagramSockets;
import io.scrimplb.proxy.transport.port.DatagramState;
import io.scrimplb.proxy.transport.stream.ByteAllowance;
import io.scrimplb.proxy.tunnel.Destination;
import io.scrimplb.proxy.upstream.Upstream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Relays the datagrams of one UDP port. All of its sockets and flows run on one event loop. See {@link DatagramService}
 * for the threading rules.
 */
public final class UdpPort extends AbstractSweepable implements DatagramService {
    /**
     * The maximum number of flows handed over to a replacement process. It is limited because datagrams queue up in the
     * kernel while the sockets are being transferred.
     */
    static final int MAX_HANDED_OVER = 2_048;

    /**
     * The initial flow limit for a port whose endpoints are reached through a tunnel. The backend at the other end has
     * its own limit, which this proxy does not know. The proxy therefore starts with this value and raises it until the
     * backend refuses a flow.
     */
    private static final int FIRST_TUNNEL_ROOM = 1_024;

    /** To find out how many flows a tunnel's backend can handle, we raise our limit by about 3% (1/32) at a time. */
    private static final int TUNNEL_GROWTH_PART = 32;

    private static final long CALL_SECONDS = 10;

    private static final Logger log = LoggerFactory.getLogger(UdpPort.class);

    final Loop loop;
    final Dialer dialer;
    final ProxyContext context;
    final ListenerHandle listener;
    final ByteAllowance waiting;

    private final FlowBudget budget;
    private final Map<FlowKey, Flow> flows = new HashMap<>();
    private final FlowTable<Flow> table = new FlowTable<>(Flow::usedNanos);
    private final ParentDatagrams parents = new ParentDatagrams();

    private @Nullable DatagramSockets sockets;
    private boolean tunnelled;
    private int tunnelRoom = FIRST_TUNNEL_ROOM;
    private long waitingBytes;

    /**
     * Whether the flows have been handed over to a replacement process. If so, this process must not touch them.
     * Closing a socket could disrupt the handover, and reopening a tunnel stream would steal a flow from the new
     * process.
     */
    private boolean handedOver;

    private boolean closed;

    /** @param loop the event loop that serves the port */
    public UdpPort(Loop loop, Dialer dialer, ProxyContext context, ListenerHandle listener, FlowBudget budget) {
        this.loop = loop;
        this.dialer = dialer;
        this.context = context;
        this.listener = listener;
        this.budget = budget;
        this.waiting = budget.waiting();
    }

    @Override
    public List<Loop> loops() {
        return List.of(loop);
    }

    @Override
    public void attach(DatagramSockets.Socket socket) {
        sockets = socket.port();
        loop.datagrams().prepare(socket.channel());
        socket.channel().pipeline().addLast(new Reader(socket));
    }

    /**
     * Returns the destination for datagrams that arrive through a tunnel from a parent load balancer. May be called
     * from any thread.
     *
     * @param bound the address of this port
     */
    public Destination fromParent(InetSocketAddress bound) {
        return parents.destination(bound);
    }

    /** Returns whether any endpoint is behind a tunnel that is not open. May be called from any thread. */
    public boolean lacksTunnel() {
        Upstream to = upstream();
        return to != null && to.endpoints().stream().anyMatch(endpoint -> dialer.lacksTunnel(endpoint.address()));
    }

    private void read(DatagramSockets.Socket socket, DatagramPacket packet) {
        loop.tick();
        InetSocketAddress sender = packet.sender();
        FlowKey key = listener.forParents() ? parents.keyOf(packet, this) : new FlowKey(sender, packet.recipient());
        Flow flow = key == null ? null : flows.get(key);
        if (flow == null && key != null) {
            Upstream to = admit(key, sender, socket.port().address().getPort());
            flow = to == null
                    ? null
                    : add(new Flow(
                            this,
                            key,
                            to,
                            socket.channel(),
                            sender,
                            ThreadLocalRandom.current().nextLong()));
        }
        if (flow != null) {
            flow.received(socket.channel(), sender, packet.content());
        }
    }

    /**
     * Checks whether a new flow is allowed, and makes room for it.
     *
     * @return the flow's upstream, or null if the datagram was dropped
     */
    private @Nullable Upstream admit(FlowKey key, InetSocketAddress sender, int port) {
        Upstream to = closed || handedOver ? null : upstream();
        InetAddress client = context.clientAt(key.client()).getAddress();
        if (to == null
                || context.bans().contains(client)
                || !to.admits(client, null)
                || dialer.breakLoop(sender, port)
                // Refuse datagrams whose source address is one of the endpoints. An attacker could forge such a
                // datagram, making the endpoint answer its own replies in an endless loop.
                || to.endpoints().stream()
                        .anyMatch(endpoint -> endpoint.address().equals(sender))) {
            dropped(DropReason.REFUSED);
            return null;
        }
        if (flows.isEmpty()) {
            noteTunnels(to);
        }
        // Evict up to two flows per new flow, so that the table shrinks when its capacity has been reduced.
        if (!makeRoom(2)) {
            dropped(DropReason.LIMIT);
            return null;
        }
        return to;
    }

    /**
     * Evicts flows until the table has room, or until the number of evictions reaches {@code most}. Returns false if
     * the table is full and no flow could be evicted.
     */
    private boolean makeRoom(int most) {
        int ended = 0;
        for (; ended < most && table.isFull(room()); ended++) {
            Flow victim = table.victim(loop.now());
            if (victim == null) {
                return ended > 0;
            }
            end(victim, null);
        }
        return true;
    }

    private int room() {
        return Math.min(budget.room(table.size()), tunnelled ? tunnelRoom : Integer.MAX_VALUE);
    }

    private void noteTunnels(Upstream to) {
        tunnelled = to.endpoints().stream()
                .anyMatch(endpoint -> TunnelAddress.is(endpoint.address().getAddress()));
    }

    /**
     * Called when the backend behind a tunnel cannot accept more UDP flows. We lower our own limit in response, so that
     * old flows are closed to make room for new ones.
     */
    void onTunnelFull() {
        tunnelRoom = Math.max(FlowTable.MIN_PROBATION, Math.min(tunnelRoom, table.size() / 4 * 3));
    }

    private Flow add(Flow flow) {
        if (sweepIndex() == NOT_SWEPT) {
            loop.addToSweep(this);
        }
        table.add(flow, room());
        flows.put(flow.key, flow);
        budget.count(1);
        loop.memory().charge(Footprint.FLOW);
        return flow;
    }

    private void end(Flow flow, @Nullable ErrorCause cause) {
        if (flows.remove(flow.key, flow)) {
            table.remove(flow);
            budget.count(-1);
            loop.memory().charge(-Footprint.FLOW);
            flow.end(cause);
        }
    }

    /**
     * Marks a flow as recently used.
     *
     * @param lasting whether the flow is an ongoing session, such as a VPN, rather than a single query. When the flow
     *     table is full, single queries are evicted first
     */
    void used(Flow flow, boolean lasting) {
        if (!table.used(flow) && lasting) {
            table.establish(flow, room(), loop.now());
        }
    }

    /** Returns the port's upstream in the current snapshot, or null if the port has been closed. */
    @Nullable
    Upstream upstream() {
        return context.snapshot().session(listener);
    }

    void dropped(DropReason reason) {
        listener.counters().dropped(loop.index(), reason);
    }

    boolean isHandedOver() {
        return handedOver;
    }

    @Override
    public void sweep(long nowNanos) {
        if (handedOver) {
            return;
        }
        waitingBytes = 0;
        for (Flow flow : table.inOrder()) {
            if (!flow.sweep(nowNanos)) {
                end(flow, null);
            }
            waitingBytes += flow.route.waitingBytes();
        }
        Upstream to = upstream();
        if (to != null) {
            noteTunnels(to);
        }
        if (table.size() >= tunnelRoom / 2 || tunnelRoom < FIRST_TUNNEL_ROOM) {
            tunnelRoom = Math.min(FlowBudget.MAX_FLOWS, tunnelRoom + 1 + tunnelRoom / TUNNEL_GROWTH_PART);
        }
        makeRoom(table.size() - room());
        if (flows.isEmpty()) {
            loop.removeFromSweep(this);
        }
    }

    @Override
    public void endForwarded(Predicate<InetAddress> banned) {
        for (Flow flow : handedOver ? List.<Flow>of() : table.inOrder()) {
            if (banned.test(context.clientAt(flow.key.client()).getAddress())) {
                end(flow, ErrorCause.BANNED);
            }
        }
    }

    @Override
    public long heapBytes() {
        return handedOver ? 0 : (long) flows.size() * Footprint.FLOW + waitingBytes;
    }

    @Override
    public boolean isBusy() {
        return table.onProbation() <= FlowTable.MIN_PROBATION;
    }

    /**
     * Frees memory by ending the flows that are not yet established. If there are none, ends the least recently used
     * half of all flows.
     */
    @Override
    public void evict() {
        int victims = table.onProbation() > 0 ? table.onProbation() : (table.size() + 1) / 2;
        table.inOrder().subList(0, victims).forEach(flow -> end(flow, ErrorCause.MEMORY_LIMIT));
    }

    /** Does nothing, because flows end when their port is closed. */
    @Override
    public void drain() {}

    @Override
    public void abort() {
        closed = true;
        table.inOrder().forEach(flow -> end(flow, null));
        loop.removeFromSweep(this);
    }

    @Override
    public DatagramState handOver() {
        List<SavedFlow> saved = new ArrayList<>();
        boolean done = await(() -> {
            handedOver = true;
            List<Flow> all = table.inOrder();
            for (int i = all.size() - 1; i >= 0 && saved.size() < MAX_HANDED_OVER; i--) {
                SavedFlow savedFlow = all.get(i).save();
                if (savedFlow != null) {
                    all.get(i).route.read(false);
                    saved.add(savedFlow);
                }
            }
        });
        return done ? SavedFlow.describe(saved) : DatagramState.NONE;
    }

    @Override
    public void takeOver(DatagramState before) {
        List<SavedFlow> saved = SavedFlow.read(before);
        await(() -> {
            loop.tick();
            handedOver = false;
            flows.values().forEach(flow -> flow.route.read(true));
            Set<Integer> unused = new HashSet<>(before.descriptors());
            // The saved flows are listed most important first. Adding them in that order makes the important ones look
            // least recently used. Correct this afterwards by marking the flows as used in reverse order.
            List<Flow> resumed = new ArrayList<>();
            for (SavedFlow savedFlow : saved) {
                Flow flow = resume(savedFlow);
                if (flow != null) {
                    unused.remove(savedFlow.route().descriptor());
                    resumed.add(flow);
                }
            }
            Collections.reverse(resumed);
            resumed.forEach(table::used);
            new DatagramState("", List.copyOf(unused)).discard();
        });
    }

    private @Nullable Flow resume(SavedFlow saved) {
        List<DatagramSockets.Socket> at =
                sockets == null ? List.of() : sockets.at(saved.socket().getAddress());
        Upstream to = at.isEmpty() || flows.containsKey(saved.key()) ? null : admit(saved.key(), saved.peer(), 0);
        if (to == null) {
            return null;
        }
        Flow flow = add(new Flow(
                this,
                saved.key(),
                to,
                at.get(0).channel(),
                saved.peer(),
                saved.route().number()));
        flow.resume(saved);
        return flow;
    }

    /** Closes the port immediately. UDP flows have no explicit end, so they cannot be drained. */
    @Override
    public void close(Runnable closeSockets) {
        await(this::abort);
        closeSockets.run();
    }

    /** Runs a task on the event loop and waits for it. Returns whether it succeeded within the timeout. */
    private boolean await(Runnable task) {
        Future<?> running = loop.executor().submit(task);
        EventLoops.await(running, TimeUnit.SECONDS.toMillis(CALL_SECONDS));
        if (running.cause() != null) {
            log.error("could not hand over or close the flows of {}", listener.name(), running.cause());
        }
        return running.isSuccess();
    }

    /** The last handler in the pipeline of each of the port's sockets. */
    private final class Reader extends ChannelInboundHandlerAdapter {
        private final DatagramSockets.Socket socket;

        Reader(DatagramSockets.Socket socket) {
            this.socket = socket;
        }

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            DatagramPacket packet = (DatagramPacket) message;
            try {
                read(socket, packet);
            } finally {
                packet.release();
            }
        }

        @Override
        public void channelReadComplete(ChannelHandlerContext ctx) {
            loop.memory().enforce();
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            log.debug("a datagram at {} was lost", listener.name(), cause);
        }
    }
}
