package io.scrimplb.membership.transport;

import io.netty.channel.EventLoop;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.TokenBucket;
import io.scrimplb.membership.transport.RelayFrame.Type;
import io.scrimplb.membership.transport.RelayedChannel.Circuit;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.WeakHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Connections through a third member, for two members whose own link is broken. This class is both the relay and the
 * two ends. On the event loop.
 *
 * <p>A relay only passes frames from one direct connection to another, and keeps no state about circuits. The two ends
 * make their own TLS handshake. So the relay cannot read, change or repeat what they send, and a member with a join
 * token can be one. One end has to be a load balancer, because backends do not need each other.
 */
final class Relays {
    /** Frames that a relay passes on for one member with a join token: 100 at once, then 25 a second (200 kB). */
    static final int TOKEN_BURST = 100;

    static final long TOKEN_REFILL_MILLIS = 40;

    /** The same for all of them together: 2,000 at once, then 1,000 a second. */
    private static final int TOKENS_BURST = 2_000;

    /** Circuits with one member through one relay: one opened by each side. */
    private static final int MAX_OF_ONE = 2;

    /** Circuits through one relay with a join token. */
    static final int MAX_THROUGH_TOKEN = 8;

    /** All circuits through relays with join tokens, and all through the others. */
    private static final int MAX_CIRCUITS = 1_024;

    /** Incoming relayed connections count as a single source, so a flood of them cannot displace direct connections. */
    private static final InetAddress ALL_RELAYS = new InetSocketAddress(0).getAddress();

    /**
     * A member has answered a probe.
     *
     * @param seenAt its IP address; null if it is not known
     */
    record Route(RemoteMember relay, UUID member, @Nullable InetAddress seenAt) {}

    private final Connections connections;
    private final EventLoop loop;
    private final ConnectionFactory factory;
    private final Map<Circuit, End> ends = new HashMap<>();
    private final Map<MemberConnection, TokenBucket> tokenFrames = new WeakHashMap<>();
    private final TokenBucket allTokenFrames = new TokenBucket(TOKENS_BURST, 1);
    private Consumer<Route> whenReached = route -> {};

    private record End(RelayedChannel channel, boolean throughToken) {}

    Relays(EventLoop loop, Connections connections, ConnectionFactory factory) {
        this.loop = loop;
        this.connections = connections;
        this.factory = factory;
    }

    /** Sets the listener for answers to {@link #probe}. */
    void onReached(Consumer<Route> listener) {
        whenReached = listener;
    }

    /** Asks whether a relay reaches a member. Only the member answers. */
    void probe(UUID relay, UUID member) {
        send(relay, Frames.TO_RELAY, RelayFrame.of(Type.PROBE, member, 0));
    }

    /** Opens a connection, unless there is one on this route. Returns whether it did. */
    boolean dial(Route route) {
        Circuit circuit = new Circuit(
                route.relay().id(), route.member(), ThreadLocalRandom.current().nextLong());
        if (ends.keySet().stream().anyMatch(other -> sameRoute(circuit, other))
                || !send(
                        circuit.relay(), Frames.TO_RELAY, RelayFrame.of(Type.OPEN, route.member(), circuit.number()))) {
            return false;
        }
        open(route, circuit, true);
        return true;
    }

    /**
     * Forwards a frame between two other members.
     *
     * @return the address of the destination if the caller should connect to it, so that the next probe can be forwarded
     */
    Optional<InetSocketAddress> forward(MemberConnection from, RelayFrame frame) {
        RemoteMember sender = from.peer();
        boolean fromLoadBalancer = sender.role() == Role.LOAD_BALANCER;
        if (!(fromLoadBalancer || MemberAddress.isLoadBalancer(frame.member()))
                || (sender.restricted() && !withinLimit(from))
                || send(frame.member(), Frames.FROM_RELAY, frame.from(sender))) {
            return Optional.empty();
        }
        InetSocketAddress address = connections.addressInView(frame.member());
        if (frame.type() == Type.PROBE && fromLoadBalancer && !sender.restricted() && address != null) {
            // Backends have no connections with each other.
            return Optional.of(address);
        }
        if (frame.type() == Type.DATA) {
            send(sender.id(), Frames.FROM_RELAY, RelayFrame.of(Type.CLOSE, frame.member(), frame.circuit()));
        }
        return Optional.empty();
    }

    private boolean withinLimit(MemberConnection from) {
        long now = TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
        return tokenFrames
                        .computeIfAbsent(from, first -> new TokenBucket(TOKEN_BURST, TOKEN_REFILL_MILLIS))
                        .take(now)
                && allTokenFrames.take(now);
    }

    /** Takes a frame that a relay has passed on to this member. */
    void received(MemberConnection from, RelayFrame frame) {
        RemoteMember relay = from.peer();
        Circuit circuit = new Circuit(relay.id(), frame.member(), frame.circuit());
        // The address decides where a member with a join token may send clients, so no such member may name it.
        Route route = new Route(relay, frame.member(), relay.restricted() ? null : frame.seenAt());
        End end = ends.get(circuit);
        boolean ofOpenCircuit = end != null && (frame.type() == Type.DATA || frame.type() == Type.CLOSE);
        if (!ofOpenCircuit && !from.mayAnswer()) {
            return;
        }
        switch (frame.type()) {
            case PROBE -> answer(circuit, Type.REACHED);
            case REACHED -> whenReached.accept(route);
            case OPEN -> {
                if (end == null && hasRoom(relay, circuit)) {
                    open(route, circuit, false);
                }
            }
            case DATA -> {
                if (end == null) {
                    answer(circuit, Type.CLOSE);
                } else {
                    end.channel().received(frame);
                }
            }
            case CLOSE -> {
                if (end != null) {
                    end.channel().abort();
                }
            }
        }
    }

    /** Closes the circuits through a member with which there is no direct connection any more. */
    void relayGone(UUID relay) {
        for (End end : List.copyOf(ends.values())) {
            if (end.channel().circuit().relay().equals(relay)) {
                end.channel().abort();
            }
        }
    }

    private boolean hasRoom(RemoteMember relay, Circuit circuit) {
        int ofKind = 0;
        int throughRelay = 0;
        int ofOne = 0;
        for (End end : ends.values()) {
            Circuit other = end.channel().circuit();
            ofKind += end.throughToken() == relay.restricted() ? 1 : 0;
            throughRelay += other.relay().equals(relay.id()) ? 1 : 0;
            ofOne += sameRoute(circuit, other) ? 1 : 0;
        }
        return ofKind < MAX_CIRCUITS && ofOne < MAX_OF_ONE && (!relay.restricted() || throughRelay < MAX_THROUGH_TOKEN);
    }

    private static boolean sameRoute(Circuit one, Circuit other) {
        return one.relay().equals(other.relay()) && one.member().equals(other.member());
    }

    private void open(Route route, Circuit circuit, boolean dialled) {
        // An address of the relay's own host may mean another host here.
        InetAddress seenAt = ControlHandler.isOfThisHost(route.seenAt()) ? null : route.seenAt();
        RelayedChannel channel =
                new RelayedChannel(circuit, dialled, seenAt, frame -> send(circuit.relay(), Frames.TO_RELAY, frame));
        ends.put(circuit, new End(channel, route.relay().restricted()));
        channel.closeFuture().addListener(closed -> ends.remove(circuit));
        MemberConnection connection = factory.relayed(channel);
        if (dialled) {
            connections.dialling(connection);
        } else {
            connections.accepted(connection, ALL_RELAYS);
        }
        factory.addHandlers(channel, connection);
        loop.register(channel);
    }

    private void answer(Circuit circuit, Type type) {
        send(circuit.relay(), Frames.TO_RELAY, RelayFrame.of(type, circuit.member(), circuit.number()));
    }

    private boolean send(UUID to, byte kind, RelayFrame frame) {
        MemberConnection direct = connections.directWith(to);
        return direct != null && direct.send(kind, frame.encode());
    }
}
