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
 * Connects two members through a third member, the relay, when their direct link is broken. At least one of the two
 * must be a load balancer. All three members use this class. Confined to the event loop.
 *
 * <p>A relay just forwards frames and keeps no state. TLS runs end to end, so a relay cannot read, modify or replay the
 * traffic. This makes it safe to relay through a member that has only a join token.
 */
final class Relays {
    /**
     * Rate limit for forwarding frames from one member with a join token: a burst of 100, then 25 per second (200
     * kB/s).
     */
    static final int TOKEN_BURST = 100;

    static final long TOKEN_REFILL_MILLIS = 40;

    /** The combined rate limit for all members with a join token: a burst of 2,000 frames, then 1,000 per second. */
    private static final int TOKENS_BURST = 2_000;

    /**
     * Maximum number of relayed connections (circuits) to the same member through the same relay. Two are allowed so
     * that each side can open its own.
     */
    private static final int MAX_OF_ONE = 2;

    /** Maximum number of connections through a relay that has only a join token and is therefore less trusted. */
    static final int MAX_THROUGH_TOKEN = 8;

    /**
     * Maximum number of relayed connections. The limit applies separately to trusted relays and to relays that joined
     * with a token, so neither group can crowd out the other.
     */
    private static final int MAX_CIRCUITS = 1_024;

    /** The circuit number of probes and their answers. */
    private static final long PROBE_CIRCUIT = 0;

    /**
     * Concurrent handshakes are limited per source address. All relayed connections share this dummy address, so that
     * they cannot crowd out direct connections.
     */
    private static final InetAddress ALL_RELAYS = new InetSocketAddress(0).getAddress();

    /**
     * A tested path to {@code member} through {@code relay}.
     *
     * @param seenAt the member's IP address as the relay sees it, or null if unknown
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

    /**
     * Sends a probe to {@code member} through {@code relay}. If the probe arrives, the member replies with {@code
     * REACHED}. If the relay knows that the member is gone, the relay replies with {@code CLOSE}. Otherwise there is no
     * reply.
     */
    void probe(UUID relay, UUID member) {
        send(relay, Frames.TO_RELAY, RelayFrame.of(Type.PROBE, member, PROBE_CIRCUIT));
    }

    /** Opens a connection on the route unless one exists. Returns whether a connection was opened. */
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
     * Passes a frame from one member on to another. If we have no connection to the recipient, the frame is dropped.
     *
     * @return an address that the caller should now connect to, so that the sender's next attempt can succeed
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
        if (frame.type() == Type.DATA || (frame.type() == Type.PROBE && isGone(frame.member(), address))) {
            send(sender.id(), Frames.FROM_RELAY, RelayFrame.of(Type.CLOSE, frame.member(), frame.circuit()));
        }
        if (frame.type() == Type.PROBE && fromLoadBalancer && !sender.restricted() && address != null) {
            // We are not connected to the probe's destination, so ask the caller to connect. This is common when both
            // this relay and the destination are backends, which do not normally connect to each other.
            return Optional.of(address);
        }
        return Optional.empty();
    }

    private boolean isGone(UUID member, @Nullable InetSocketAddress address) {
        return connections.with(member) == null
                && (connections.lost().contains(member)
                        || (address != null && connections.dials().refuses(address)));
    }

    private boolean withinLimit(MemberConnection from) {
        long now = TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
        return tokenFrames
                        .computeIfAbsent(from, first -> new TokenBucket(TOKEN_BURST, TOKEN_REFILL_MILLIS))
                        .take(now)
                && allTokenFrames.take(now);
    }

    /** Handles a frame that a relay has forwarded to this member. */
    void received(MemberConnection from, RelayFrame frame) {
        RemoteMember relay = from.peer();
        Circuit circuit = new Circuit(relay.id(), frame.member(), frame.circuit());
        // The relay tells us the sender's IP address. Ignore this address if the relay has only a join token, because a
        // tenant could lie to direct traffic at someone else's machine.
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
                } else if (frame.circuit() == PROBE_CIRCUIT) {
                    connections.lost().confirm(frame.member());
                }
            }
        }
    }

    /**
     * Closes all relayed connections that go through {@code relay}. Called when our direct connection to that member
     * has ended.
     */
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
        // Ignore a reported peer address that points to our own host. For example, the relay's 127.0.0.1 is not our
        // 127.0.0.1.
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
