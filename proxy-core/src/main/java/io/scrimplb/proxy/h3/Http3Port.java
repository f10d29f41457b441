package io.scrimplb.proxy.h3;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.handler.codec.quic.Quic;
import io.scrimplb.proxy.h2.H2Resources;
import io.scrimplb.proxy.routing.ListenerHandle;
import io.scrimplb.proxy.routing.ProxyContext;
import io.scrimplb.proxy.routing.RouteTable;
import io.scrimplb.proxy.routing.Snapshot;
import io.scrimplb.proxy.telemetry.DropReason;
import io.scrimplb.proxy.tls.QuicContexts;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.port.DatagramService;
import io.scrimplb.proxy.transport.port.DatagramSockets;
import io.scrimplb.proxy.transport.port.DatagramState;
import io.scrimplb.proxy.transport.socket.SocketApi;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.SecureRandom;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The UDP port on which a TLS listener serves HTTP/3. The threading rules of {@link DatagramService} apply unless a
 * method says otherwise.
 */
public final class Http3Port implements DatagramService {
    /**
     * Maximum number of datagrams waiting to be passed from the event loop that received them to the loop that handles
     * their connection. Each has at most {@link QuicSocket#MAX_DATAGRAM_BYTES} bytes.
     */
    static final int MAX_PASSING = 512;

    /**
     * The connection limits shared by TCP and QUIC. An accepted connection counts towards the limits until it closes.
     */
    public interface Admission {
        /** Applies the global connection limit. */
        boolean enter(Channel connection, Loop loop);

        /**
         * Applies the per-client connection limit. Call this only after the client has proved that it owns its address.
         * Otherwise an attacker could use up another client's quota by spoofing that client's address.
         */
        boolean admit(Channel connection, InetAddress client, Loop loop);
    }

    private final List<H2Resources> resources;
    private final ProxyContext context;
    private final ListenerHandle listener;
    private final Admission admission;
    private final QuicContexts tls;
    private final int tag;
    private final LongSupplier memoryCeiling;
    private final AtomicInteger passing = new AtomicInteger();

    /**
     * The reference count that keeps the sockets open. Each open connection holds one reference. The port itself holds
     * another, which {@code close} releases.
     */
    private final AtomicInteger users = new AtomicInteger(1);

    private final byte[] key = new byte[ConnectionIds.KEY_BYTES];
    private volatile @Nullable DatagramSockets sockets;
    private volatile @Nullable Runnable closeSockets;

    /** Set while the port is being passed to another process, and completed when its last connection has ended. */
    private volatile @Nullable CompletableFuture<Void> emptied;

    /** @param resources the resources of each event loop, in loop order */
    public Http3Port(List<H2Resources> resources, ProxyContext context, ListenerHandle listener, Admission admission) {
        this.resources = List.copyOf(resources);
        this.context = context;
        this.listener = listener;
        this.admission = admission;
        this.memoryCeiling = NativeMemoryGuard.ceilingOfProcess(
                resources.get(0).loop().memory().budget());
        this.tls = new QuicContexts(() -> context.snapshot().certificates(), this::needsTcp);
        SecureRandom random = new SecureRandom();
        random.nextBytes(key);
        this.tag = random.nextInt();
    }

    /**
     * Returns a one-line reason why this machine cannot serve HTTP/3, or null if it can. The first call loads the
     * native library.
     */
    public static @Nullable String missing() {
        try {
            if (!Quic.isAvailable()) {
                return "its native library is available only for Linux with glibc on x86-64 and aarch64 ("
                        + SocketApi.reason(Quic.unavailabilityCause()) + ")";
            }
            QuicInternals.check();
            return null;
        } catch (LinkageError e) {
            return SocketApi.reason(e);
        }
    }

    /**
     * Returns whether a host must be served over TCP because it uses TLS passthrough or client certificates.
     * Passthrough is not supported over QUIC, and Netty's QUIC cannot request client certificates for only some hosts.
     */
    private boolean needsTcp(String host) {
        Snapshot snapshot = context.snapshot();
        RouteTable routes = snapshot.routes(listener);
        return routes == null || routes.needsClientCertificate(host) || snapshot.passthrough(listener, host) != null;
    }

    @Override
    public List<Loop> loops() {
        return resources.stream().map(H2Resources::loop).toList();
    }

    @Override
    public void attach(DatagramSockets.Socket socket) {
        sockets = socket.port();
        socket.channel()
                .pipeline()
                .addLast(new QuicSocket(this, resources.get(socket.loop().index()), socket));
    }

    // ---- For sockets and connections, on their event loops

    ListenerHandle listener() {
        return listener;
    }

    Admission admission() {
        return admission;
    }

    QuicContexts tls() {
        return tls;
    }

    int tag() {
        return tag;
    }

    LongSupplier memoryCeiling() {
        return memoryCeiling;
    }

    byte[] key() {
        return key;
    }

    /** Returns whether this port is shutting down, so that connections must close once their requests have finished. */
    boolean drains() {
        return closeSockets != null || emptied != null || context.drains(listener);
    }

    /**
     * Adds a reference that keeps this port's sockets open. The caller must later call {@link #release}. Returns false
     * if the sockets are already closing.
     */
    boolean retain() {
        return users.getAndUpdate(count -> count == 0 ? 0 : count + 1) > 0;
    }

    void release() {
        int remaining = users.decrementAndGet();
        CompletableFuture<Void> waiting = emptied;
        if (remaining <= 1 && waiting != null) {
            waiting.complete(null);
        }
        if (remaining == 0) {
            tls.clear();
            Objects.requireNonNull(closeSockets).run();
        }
    }

    /** Passes a copy of a datagram to the socket that handles the datagram's QUIC connection. */
    void pass(InetAddress local, int index, InetSocketAddress client, ByteBuf datagram, Loop from) {
        List<DatagramSockets.Socket> own = Objects.requireNonNull(sockets).at(local);
        if (index >= own.size()) {
            listener.counters().dropped(from.index(), DropReason.NO_CONNECTION);
        } else if (passing.get() >= MAX_PASSING) {
            listener.counters().dropped(from.index(), DropReason.CONGESTED);
        } else {
            DatagramSockets.Socket to = own.get(index);
            byte[] copy = ByteBufUtil.getBytes(datagram);
            passing.incrementAndGet();
            to.loop().executor().execute(() -> {
                passing.decrementAndGet();
                QuicSocket handler = to.channel().pipeline().get(QuicSocket.class);
                if (handler != null && to.channel().isActive()) {
                    handler.passed(client, copy);
                }
            });
        }
    }

    // ---- Handover and closing

    @Override
    public CompletableFuture<Void> prepareHandOver() {
        CompletableFuture<Void> done = new CompletableFuture<>();
        emptied = done;
        if (users.get() <= 1) {
            done.complete(null);
        }
        return done;
    }

    /** Closes the remaining connections, so that their clients reconnect without waiting for a timeout. */
    @Override
    public DatagramState handOver() {
        for (Loop loop : loops()) {
            loop.executor()
                    .execute(() -> H3ClientConnection.allOn(loop).stream()
                            .filter(connection -> connection.listener() == listener)
                            .forEach(H3ClientConnection::abort));
        }
        return DatagramState.NONE;
    }

    @Override
    public void takeOver(DatagramState before) {
        before.discard();
        emptied = null;
    }

    /** Stops accepting connections. The sockets stay open until the last connection has ended. */
    @Override
    public void close(Runnable closing) {
        listener.setHttp3(false);
        closeSockets = closing;
        release();
    }
}
