package io.scrimplb.proxy.tunnel;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Settings;
import io.scrimplb.proxy.transport.Dial;
import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.transport.Prober;
import io.scrimplb.proxy.transport.TunnelException;
import io.scrimplb.proxy.transport.address.ClientAddresses;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.relay.ByteRelay;
import io.scrimplb.proxy.transport.relay.FailedWrites;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The backend side of a tunnel connection, which connects each incoming stream to an application. Confined to the
 * tunnel thread.
 */
final class SpokeConnection extends TunnelConnection {
    static final String CONNECTED = "200";

    /**
     * Ping interval of a busy connection, in timer ticks. Traffic already keeps such a connection alive, so these pings
     * serve only to detect a peer that does not read, and can be infrequent.
     */
    private static final int PING_TICKS = 20;

    /** Ping interval of an idle connection. Some routers drop a connection after 30 s of silence. */
    private static final long IDLE_PING_MILLIS = 25_000;

    /**
     * Idle ping interval for the first of a tunnel's connections. This connection is pinged more often than the others,
     * to detect a broken tunnel quickly.
     */
    private static final long FIRST_SLOT_IDLE_PING_MILLIS = 3_000;

    /**
     * The number of streams that are opened before the tunnel is read again. One read can deliver thousands of streams
     * together with their resets, and even a closed socket keeps its memory until the loop's next iteration.
     */
    private static final int OPENED_AT_ONCE = 64;

    private final EventLoops loops;
    private final Loop loop;
    private final Duration connectTimeout;
    private final Function<TunnelTarget, Destination> destinations;
    private final Predicate<WireStream> makeRoom;
    private final Supplier<SpokeFlows> flows;
    private final Runnable changed;
    private final long idlePingMillis;
    private final Map<Integer, Long> streamsByClient = new HashMap<>();

    /** The tasks that open new streams, in order of arrival. */
    private final Map<WireStream, Runnable> unopened = new LinkedHashMap<>();

    /** The actions that cancel pending connection attempts, by stream ID. */
    private final Map<Integer, Runnable> attempts = new HashMap<>();

    private boolean openingScheduled;
    private int lastId;
    private boolean goneAway;

    /**
     * @param connectTimeout applies to each of an application's addresses
     * @param destinations resolves a requested target to a local destination
     * @param makeRoom makes room for a new stream, and returns false if the stream must be refused
     * @param changed prompts the owner to check that this connection is still usable. Called on each timer tick and
     *     when the load balancer announces its shutdown
     */
    SpokeConnection(
            Channel channel,
            int slot,
            EventLoops loops,
            Duration connectTimeout,
            Supplier<SpokeFlows> flows,
            Function<TunnelTarget, Destination> destinations,
            Predicate<WireStream> makeRoom,
            Runnable changed) {
        super(channel, loops.loops().get(0), true, settingsOf(slot), PING_TICKS);
        this.loops = loops;
        this.loop = loops.loops().get(0);
        this.connectTimeout = connectTimeout;
        this.destinations = destinations;
        this.makeRoom = makeRoom;
        this.flows = flows;
        this.changed = changed;
        this.idlePingMillis = slot % SLOTS == 0 ? FIRST_SLOT_IDLE_PING_MILLIS : IDLE_PING_MILLIS;
    }

    private static Http2Settings settingsOf(int slot) {
        Http2Settings settings = new Http2Settings().maxConcurrentStreams(MAX_STREAMS);
        settings.put(SLOT_SETTING, Long.valueOf(slot));
        return settings;
    }

    /** Returns whether the connection appears healthy and the load balancer is expected to keep using it. */
    boolean isGood() {
        return channel.isActive() && !goneAway && !isUnresponsive();
    }

    @Override
    void onSettings(Http2Settings theirs) {}

    @Override
    long idlePingMillis() {
        return idlePingMillis;
    }

    @Override
    void tick() {
        super.tick();
        changed.run();
    }

    @Override
    void goneAway() {
        goneAway = true;
        changed.run();
    }

    @Override
    void onHead(int streamId, Http2Headers head) {
        if (streamId <= lastId) {
            return;
        }
        lastId = streamId;
        WireStream stream = add(streamId);
        TunnelTarget target = TunnelTarget.parse(String.valueOf(head.method()), String.valueOf(head.authority()))
                .orElse(null);
        stream.clientNumber = head.getInt(CLIENT_FIELD, 0);
        countStreams(stream.clientNumber, 1);
        if (streams().size() > MAX_STREAMS || !makeRoom.test(stream)) {
            refuse(streamId, TunnelConnectError.FULL);
            return;
        }
        long flow = head.getLong(DatagramFrames.FLOW_FIELD, 0);
        boolean stranger = head.contains(STRANGER_FIELD);
        unopened.put(stream, () -> open(streamId, target, flow, stranger));
        if (!openingScheduled) {
            openingScheduled = true;
            loop.executor().execute(this::openBatch);
        }
    }

    @Override
    void streamClosed(WireStream stream) {
        countStreams(stream.clientNumber, -1);
        unopened.remove(stream);
        // Only streams are limited, so an attempt must not outlive its stream.
        Runnable cancel = attempts.remove(stream.id);
        if (cancel != null) {
            cancel.run();
        }
    }

    @Override
    void clientChanged(WireStream stream, int clientNumber) {
        countStreams(stream.clientNumber, -1);
        stream.clientNumber = clientNumber;
        countStreams(clientNumber, 1);
    }

    private void countStreams(int clientNumber, long change) {
        streamsByClient.merge(clientNumber, change, Long::sum);
        streamsByClient.remove(clientNumber, 0L);
    }

    /** Returns the number of open streams by {@linkplain WireStream#clientNumber client}. */
    Map<Integer, Long> streamsByClient() {
        return streamsByClient;
    }

    /** Begins with the clients that have the fewest streams, so that they do not wait behind a flood. */
    private void openBatch() {
        List<WireStream> batch = unopened.keySet().stream()
                .sorted(Comparator.comparingLong(stream -> streamsByClient.getOrDefault(stream.clientNumber, 0L)))
                .limit(OPENED_AT_ONCE)
                .toList();
        try {
            for (WireStream stream : batch) {
                Runnable task = unopened.remove(stream);
                if (task != null && channel.isActive()) {
                    task.run();
                }
            }
        } finally {
            openingScheduled = !unopened.isEmpty();
            if (openingScheduled) {
                // Unlike execute, schedule lets the loop handle its sockets first.
                loop.executor().schedule(this::openBatch, 0, TimeUnit.MILLISECONDS);
            }
        }
    }

    /** @param target the requested target, or null if it was malformed */
    private void open(int streamId, @Nullable TunnelTarget target, long flow, boolean stranger) {
        Destination to = target == null ? Destination.NONE : destinations.apply(target);
        if (target != null && target.udp()) {
            relay(streamId, new SpokeFlows.Key(target, flow, stranger), to);
        } else if (to instanceof Destination.Sockets sockets) {
            connect(streamId, sockets.addresses(), stranger, TunnelConnectError.NOT_ANNOUNCED);
        } else if (to instanceof Destination.Listener listener) {
            handOver(streamId, listener);
        }
    }

    private void relay(int streamId, SpokeFlows.Key flow, Destination to) {
        if (!(to instanceof Destination.Sockets sockets) || sockets.addresses().isEmpty()) {
            refuse(streamId, TunnelConnectError.NOT_ANNOUNCED);
        } else if (!flows.get().makeRoom(flow)) {
            refuse(streamId, TunnelConnectError.FULL);
        } else {
            StreamChannel stream = channelFor(streamId);
            flows.get().relay(flow, sockets, stream);
            loop.executor().register(stream);
            stream.connect(sockets.addresses().get(0));
        }
    }

    /** Closes the newest stream of a client. Returns false if the client has no stream on this connection. */
    boolean evict(int clientNumber) {
        WireStream newest = streams().values().stream()
                .filter(stream -> stream.clientNumber == clientNumber)
                .max(Comparator.comparingInt(stream -> stream.id))
                .orElse(null);
        if (newest == null) {
            return false;
        }
        if (newest.owner == null) {
            refuse(newest.id, TunnelConnectError.FULL);
        } else {
            abortForLackOfMemory(newest, newest.owner);
        }
        return true;
    }

    private void refuse(int streamId, TunnelConnectError why) {
        WireStream stream = wanted(streamId);
        if (stream != null) {
            writer.writeHead(streamId, new DefaultHttp2Headers().status(why.status), true);
            stream.close();
        }
    }

    /**
     * Creates a Netty channel for an incoming stream. The channel runs on the tunnel thread. Calling its {@code
     * connect} method tells the load balancer that the stream is accepted.
     */
    private StreamChannel channelFor(int streamId) {
        return new StreamChannel(loop, (created, to) -> {
            TunnelStream own = new TunnelStream(created, loop.executor());
            accept(streamId, own);
            return own;
        });
    }

    /**
     * Passes a stream directly to a listener in this process, without opening a socket. To the listener, the stream
     * looks like a connection accepted from the load balancer's address.
     */
    private void handOver(int streamId, Destination.Listener listener) {
        StreamChannel client = new StreamChannel(listener.loop(), (created, to) -> {
            TunnelStream own = new TunnelStream(created, loop.executor());
            loop.executor().execute(() -> accept(streamId, own));
            return own;
        });
        EventLoops.limitBuffers(client);
        listener.loop().executor().register(client);
        // Add the handler once the channel has its addresses, but before it becomes active.
        client.connect(
                channel.remoteAddress(),
                channel.localAddress(),
                client.newPromise().addListener(done -> {
                    if (done.isSuccess()) {
                        client.pipeline().addLast(listener.first());
                    }
                }));
    }

    /** Tells the load balancer that a stream is connected. */
    private void accept(int streamId, TunnelStream own) {
        WireStream stream = wanted(streamId);
        if (stream == null) {
            own.ended(new TunnelException("the load balancer cancelled the connection"), true);
        } else if (own.isClosed()) {
            abort(stream);
        } else {
            own.begin(stream);
            writer.writeHead(streamId, new DefaultHttp2Headers().status(CONNECTED), false);
            own.connected();
        }
    }

    /**
     * Connects a stream to the application. If the first address fails, this method calls itself with the remaining
     * addresses.
     *
     * @param otherwise the error to send to the load balancer if no address is left to try
     */
    private void connect(
            int streamId, List<InetSocketAddress> addresses, boolean stranger, TunnelConnectError otherwise) {
        if (wanted(streamId) == null) {
            return;
        }
        if (addresses.isEmpty()) {
            refuse(streamId, otherwise);
            return;
        }
        Runnable cancel = loops.dialer()
                .connectCancellable(
                        loop,
                        new Dial(
                                        addresses.get(0),
                                        connectTimeout,
                                        null,
                                        loops.dialer().find(addresses.get(0)).orElse(null))
                                .withStranger(stranger),
                        new Application(streamId, addresses.get(0)),
                        cause -> {
                            // Try the next address. If all fail, report a refusal in preference to a timeout. A timeout
                            // may only mean that the address (::1, for example) does not exist on this machine.
                            boolean silent = otherwise != TunnelConnectError.REFUSED
                                    && Prober.Result.of(cause).isSilent();
                            connect(
                                    streamId,
                                    addresses.subList(1, addresses.size()),
                                    stranger,
                                    silent ? TunnelConnectError.SILENT : TunnelConnectError.REFUSED);
                        });
        if (wanted(streamId) != null) {
            attempts.put(streamId, cancel);
        }
    }

    /** Returns the stream, or null if the load balancer has abandoned it. */
    private @Nullable WireStream wanted(int streamId) {
        return channel.isActive() ? streams().get(streamId) : null;
    }

    private void join(WireStream stream, Channel application, InetSocketAddress address) {
        StreamChannel client = channelFor(stream.id);
        EventLoops.limitBuffers(client);
        ClientAddresses.setMemoryOwner(client, () -> stream.clientNumber);
        client.confirmReuseIf(() -> application.isActive() && loop.unreadInput().isAbsent(application));
        // Nothing handles input until the ByteRelay below starts, so pause reading until then. Also keep each channel
        // open if its peer finishes sending, because data may still have to flow the other way.
        for (Channel side : List.of(client, application)) {
            side.config().setAutoRead(false);
            side.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
        }
        loop.executor().register(client);
        client.connect(address)
                .addListener(
                        done -> new ByteRelay(loop, client, application, Long.MAX_VALUE, ByteRelay.Events.UNCOUNTED)
                                .start(Unpooled.EMPTY_BUFFER, Unpooled.EMPTY_BUFFER));
    }

    /** Starts relaying between the tunnel stream and the application once the application's socket is connected. */
    private final class Application extends FailedWrites {
        private final int streamId;

        private final InetSocketAddress address;

        Application(int streamId, InetSocketAddress address) {
            this.address = address;
            this.streamId = streamId;
        }

        @Override
        public void channelActive(ChannelHandlerContext ctx) {
            attempts.remove(streamId);
            WireStream stream = wanted(streamId);
            if (stream == null) {
                ctx.close();
            } else {
                join(stream, ctx.channel(), address);
            }
        }
    }
}
