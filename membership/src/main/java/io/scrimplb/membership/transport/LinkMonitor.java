package io.scrimplb.membership.transport;

import io.netty.channel.EventLoop;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.BrokenLink;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Role;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects a broken link to a peer and finds a detour, before JGroups suspects the peer of having failed. Methods must
 * be called on the event loop unless stated otherwise.
 *
 * <ol>
 * <li>If the peer stays silent after a write, ping it.
 * <li>If the ping or a connection attempt fails, probe the peer through other members. This is the indirect probe of
 * SWIM (Das, Gupta and Motivala, 2002).
 * <li>If a probe gets through, use the member that forwarded it as a {@link Relays relay}.
 * <li>Keep retrying the direct link, and stop using the relay once the link works.
 * </ol>
 *
 * <p>A connection is closed when its ping times out. After an outage, reconnecting is much faster than waiting for TCP
 * to retransmit.
 */
final class LinkMonitor {
    private static final Logger LOG = LoggerFactory.getLogger(LinkMonitor.class);

    /** The interval at which {@link #check} must be called. */
    static final long CHECK_MILLIS = 500;

    /**
     * When a direct connection seems broken, we look for another member to relay our messages. We first wait 50 ms, in
     * case the connection is merely slow.
     */
    private static final long SOON_MILLIS = 50;

    /**
     * Caps the elapsed time that is counted between two checks. Otherwise, after a pause of this process, all
     * outstanding pings would seem to have timed out.
     */
    private static final long MAX_STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(600);

    /** How long to wait for a direct TCP connection before probing relays. */
    private static final long CONNECT_NANOS = TimeUnit.MILLISECONDS.toNanos(400);

    /** Interval between probes during the first seconds of a search for a relay. */
    private static final long PROBE_NANOS = TimeUnit.MILLISECONDS.toNanos(150);

    /**
     * Interval between probes once a relay search has left its fast initial phase. Also used as the timeout for
     * connecting through a relay.
     */
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * How long we search at full speed for a relay to an unreachable member. Also the idle timeout that ends the search
     * when we have no messages to send.
     */
    private static final long SEARCH_NANOS = TimeUnit.SECONDS.toNanos(3);

    /**
     * When we cannot reach a member directly, we ask three other members at a time whether they can relay our messages.
     */
    private static final int RELAYS_ASKED = 3;

    private static final int ROUNDS = 4;

    /**
     * Backends do not normally connect to each other. When a backend needs someone to relay its messages, it connects
     * to the first two other backends in the member list.
     */
    private static final int BACKENDS_DIALLED = 2;

    /**
     * When the direct link to a member fails, messages are relayed through a third member. The link is reported as
     * broken only after the relay has been needed for this long, so that brief interruptions are ignored.
     */
    private static final long BROKEN_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * How long to wait for the first direct connection with a member before reporting a broken link.
     *
     * <p>A member behind NAT must open the connection itself, which can be slow. The member may pause for a second
     * between attempts, and a new process can need several seconds for its first TLS handshakes.
     */
    private static final long NEVER_LINKED_NANOS = TimeUnit.SECONDS.toNanos(10);

    /**
     * The idle time before we ask another load balancer for a heartbeat. It is short because an undetected failure
     * delays every change to shared state.
     */
    private static final long QUIET_LOAD_BALANCERS_MILLIS = 1_000;

    /**
     * How long a backend's connection may be idle before a heartbeat is requested. A long interval is acceptable,
     * because failing client requests also reveal a dead backend.
     */
    private static final long QUIET_BACKEND_MILLIS = 3_000;

    /** An ongoing search for a member that can relay traffic to an unreachable member. */
    private static final class Search {
        private final long beganNanos;
        private final int firstRelay = ThreadLocalRandom.current().nextInt(Short.MAX_VALUE);
        private final Map<UUID, Relays.Route> routes = new HashMap<>();
        private @Nullable InetSocketAddress address;
        private long neededNanos;
        private long nextNanos;
        private int rounds;

        Search(long now) {
            beganNanos = now;
            nextNanos = now;
        }

        boolean isNew(long now) {
            return now - beganNanos < SEARCH_NANOS;
        }
    }

    private final Role own;
    private final EventLoop loop;
    private final Connections connections;
    private final Connector connector;
    private final Relays relays;
    private final Map<UUID, Search> searches = new HashMap<>();

    /** The connected members that have had a direct connection at some point. Some may be using a relay now. */
    private final Set<UUID> linked = new HashSet<>();

    private long checkedNanos = System.nanoTime();
    private boolean scheduled;
    private volatile long quietNanos = TimeUnit.SECONDS.toNanos(1);
    private volatile long timeoutNanos = TimeUnit.SECONDS.toNanos(3);
    private volatile List<BrokenLink> broken = List.of();

    LinkMonitor(Role own, EventLoop loop, Connections connections, Connector connector, Relays relays) {
        this.own = own;
        this.loop = loop;
        this.connections = connections;
        this.connector = connector;
        this.relays = relays;
        relays.onReached(this::reached);
    }

    /** See {@link MemberNetwork#setHeartbeats}. May be called on any thread. */
    void setHeartbeats(long intervalMillis, long timeoutMillis) {
        quietNanos = TimeUnit.MILLISECONDS.toNanos(intervalMillis * 3 / 2);
        timeoutNanos = TimeUnit.MILLISECONDS.toNanos(timeoutMillis);
    }

    /** See {@link MemberNetwork#quietMillis}. */
    long quietMillis(UUID member) {
        MemberConnection connection = connections.with(member);
        if (connection == null) {
            return CHECK_MILLIS;
        }
        return own == Role.LOAD_BALANCER && MemberAddress.isLoadBalancer(member)
                ? QUIET_LOAD_BALANCERS_MILLIS
                : QUIET_BACKEND_MILLIS;
    }

    /**
     * Returns how long a connection may be idle before it is pinged. A cluster member is pinged only when its heartbeat
     * is late.
     */
    private long pingAfterNanos(MemberConnection connection) {
        return !connections.isViewed(connection.peer())
                ? quietNanos
                : TimeUnit.MILLISECONDS.toNanos(quietMillis(connection.peer().id()) + CHECK_MILLIS);
    }

    /** Returns the members of the view that are reachable only through a relay. May be called on any thread. */
    List<BrokenLink> brokenLinks() {
        return broken;
    }

    /**
     * Records that a message is waiting for a member that is not connected yet. Starts or continues looking for a
     * relay, in case the direct connection fails.
     */
    void unconnected(UUID member, InetSocketAddress address) {
        long now = System.nanoTime();
        Search search = search(member, now);
        if (search != null) {
            search.address = address;
            if (search.isNew(now)) {
                checkSoon();
            }
        }
    }

    /**
     * Pings a member right away because it has missed a heartbeat or probe. We normally ping only idle connections, but
     * messages relayed for other members may be keeping this one busy.
     */
    void testLink(UUID member) {
        MemberConnection connection = connections.with(member);
        if (connection != null) {
            connection.ping(System.nanoTime());
            checkSoon();
        }
    }

    /** Checks all links and advances the relay searches. Must be called twice a second. */
    void check() {
        long now = System.nanoTime();
        long step = Math.min(now - checkedNanos, MAX_STEP_NANOS);
        checkedNanos = now;
        connections.lost().expire(now - timeoutNanos);
        List<BrokenLink> relayed = new ArrayList<>();
        for (MemberConnection connection : connections.allOpen()) {
            if (connection.open()) {
                connection.liveness().passed(step);
                check(connection, now, relayed);
            }
        }
        for (BrokenLink link : relayed) {
            Member member = link.member();
            if (link.confirmed()
                    && broken.stream()
                            .noneMatch(
                                    known -> known.confirmed() && known.member().equals(member))) {
                LOG.warn(
                        "the link to {} at {} is broken; another member relays the cluster's messages",
                        member.name(),
                        AddressText.of(member.address()));
            }
        }
        broken = List.copyOf(relayed);
        linked.removeIf(member -> connections.with(member) == null && !searches.containsKey(member));
        if (searches.isEmpty()) {
            return;
        }
        searches.entrySet().removeIf(search -> isOver(search.getKey(), search.getValue(), now));
        Map.copyOf(searches).forEach((member, search) -> advance(member, search, now));
        if (searches.values().stream().anyMatch(search -> search.isNew(now))) {
            checkSoon();
        }
    }

    private void check(MemberConnection connection, long now, List<BrokenLink> relayed) {
        RemoteMember peer = connection.peer();
        MemberConnection used = connections.with(peer.id());
        MemberConnection direct = connections.directWith(peer.id());
        if (direct != null) {
            linked.add(peer.id());
        }
        boolean unanswered = connection.liveness().waitedNanos() > timeoutNanos
                && (connection.relayed() || now - connection.liveness().readNanos() > timeoutNanos);
        boolean directWorks = direct != null && direct.liveness().answeredAfter(connection.createdNanos());
        boolean replaced = connection.relayed() && connection.dialled() && directWorks;
        if (unanswered || replaced) {
            connection.closeOrderly();
            return;
        }
        boolean quiet =
                connection.writtenSinceRead() && now - connection.liveness().readNanos() > pingAfterNanos(connection);
        if (quiet || (used != null && used.relayed())) {
            connection.ping(now);
        }
        if (connection != used) {
            return;
        }
        if (isSilent(connection)) {
            search(peer.id(), now);
        }
        if (connection.relayed() && connections.isViewed(peer)) {
            if (direct == null) {
                connector.dial(peer.advertised());
            }
            // Only the member that opened a relayed connection closes it, so it can outlast the need for a relay.
            if (!directWorks && now - connection.openedNanos() > BROKEN_NANOS) {
                boolean confirmed = linked.contains(peer.id()) || now - connection.openedNanos() > NEVER_LINKED_NANOS;
                Role relay = connection.isRelayedByLoadBalancer() ? Role.LOAD_BALANCER : Role.BACKEND;
                MemberAddress.decode(peer.address())
                        .ifPresent(member -> relayed.add(new BrokenLink(member, relay, confirmed)));
            }
        }
    }

    /**
     * Returns whether the peer seems unresponsive. On a relayed connection, only a ping reply proves that the peer is
     * alive. Other data may be stale, having waited in the relay's queue.
     */
    private boolean isSilent(MemberConnection connection) {
        return connection.relayed()
                ? connection.liveness().waitedNanos() > quietNanos
                : connection.liveness().silentSincePing();
    }

    /**
     * Starts searching for a third member that can relay messages to {@code member}. If a search is already running,
     * resets its idle timeout.
     *
     * @return the search, or null if this process and {@code member} are both backends, because messages between
     *     backends are not relayed
     */
    private @Nullable Search search(UUID member, long now) {
        if (!usesRelays(member)) {
            return null;
        }
        Search search = searches.computeIfAbsent(member, id -> new Search(now));
        search.neededNanos = now;
        return search;
    }

    private boolean usesRelays(UUID member) {
        return own == Role.LOAD_BALANCER || MemberAddress.isLoadBalancer(member);
    }

    /** See {@link MemberNetwork#awaitsRelay}. May be called on any thread. */
    boolean awaitsRelay(UUID member) {
        return usesRelays(member) && connections.lost().isInDoubt(member);
    }

    private boolean isOver(UUID member, Search search, long now) {
        MemberConnection used = connections.with(member);
        return (used != null && used.open() && !isSilent(used)) || now - search.neededNanos > SEARCH_NANOS;
    }

    private void reached(Relays.Route route) {
        Search search = searches.get(route.member());
        if (search != null && search.routes.size() < 2 * RELAYS_ASKED) {
            search.routes.put(route.relay().id(), route);
            checkSoon();
        }
    }

    private void advance(UUID member, Search search, long now) {
        InetSocketAddress address = search.address;
        boolean dialling = address != null && !connections.dials().failing(address, now - CONNECT_NANOS);
        if (now == search.beganNanos || now - search.nextNanos < 0 || (dialling && !awaitsRelay(member))) {
            return;
        }
        List<Relays.Route> routes = new ArrayList<>(search.routes.values());
        search.routes.clear();
        // A relay may answer probes but still fail to forward messages. Try the relays in random order, so that such a
        // relay is not chosen every time.
        Collections.shuffle(routes);
        routes.sort(Comparator.comparing(route -> route.relay().restricted()));
        for (Relays.Route route : routes) {
            if (relays.dial(route)) {
                search.nextNanos = now + RETRY_NANOS;
                return;
            }
        }
        List<RemoteMember> candidates = candidates(member, search);
        if (candidates.isEmpty() && own == Role.BACKEND) {
            // None of the connected members can act as a relay. Other backends might, but backends are not normally
            // connected to each other, so connect to a few of them first.
            connections.backendsInView().stream()
                    .limit(BACKENDS_DIALLED)
                    .filter(backend -> connections.at(backend) == null)
                    .forEach(connector::dial);
            return;
        }
        for (RemoteMember relay : candidates) {
            relays.probe(relay.id(), member);
            if (search.rounds == ROUNDS) {
                // We still cannot reach the member through this relay. Check whether the relay itself is down.
                testLink(relay.id());
            }
        }
        search.rounds++;
        search.nextNanos = now + (search.isNew(now) ? PROBE_NANOS : RETRY_NANOS);
    }

    /**
     * Returns the candidate relays. The first attempt uses only load balancers, if there are any, because they are
     * connected to all members. Later attempts also use backends.
     */
    private List<RemoteMember> candidates(UUID member, Search search) {
        List<RemoteMember> loadBalancers = new ArrayList<>();
        List<RemoteMember> backends = new ArrayList<>();
        for (MemberConnection connection : connections.allOpen()) {
            RemoteMember peer = connection.peer();
            if (connection == connections.directWith(peer.id())
                    && !isSilent(connection)
                    && !peer.id().equals(member)) {
                (peer.role() == Role.LOAD_BALANCER ? loadBalancers : backends).add(peer);
            }
        }
        List<RemoteMember> asked = some(loadBalancers, search);
        if (asked.isEmpty() || search.rounds > 0) {
            asked.addAll(some(backends, search));
        }
        return asked;
    }

    /**
     * Picks a few members to try as relays. The selection stays the same for several attempts, which gives each
     * candidate time to connect to the destination.
     */
    private static List<RemoteMember> some(List<RemoteMember> all, Search search) {
        Collections.rotate(all, search.firstRelay + search.rounds / ROUNDS * RELAYS_ASKED);
        return new ArrayList<>(all.subList(0, Math.min(RELAYS_ASKED, all.size())));
    }

    private void checkSoon() {
        if (!scheduled && !connections.closing()) {
            scheduled = true;
            loop.schedule(
                    () -> {
                        scheduled = false;
                        check();
                    },
                    SOON_MILLIS,
                    TimeUnit.MILLISECONDS);
        }
    }
}
