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
 * Detects broken links and routes around them before JGroups suspects a member. Methods must be called on the event
 * loop unless stated otherwise.
 *
 * <ol>
 * <li>A connection that receives nothing after a write is pinged. Heartbeats keep a working connection from going
 * quiet.
 * <li>If the ping is unanswered or no connection can be made, other members are asked whether they can reach the
 * member. This is the indirect probe of SWIM (Das, Gupta and Motivala, 2002).
 * <li>If the member answers a probe, a connection is opened through that {@link Relays relay}.
 * <li>The direct connection is retried continually. Once it works, the relayed connection is closed.
 * </ol>
 *
 * <p>A connection with an unanswered ping is closed, because TCP's retransmission backoff would take many seconds to
 * notice that the network has recovered.
 */
final class LinkMonitor {
    private static final Logger LOG = LoggerFactory.getLogger(LinkMonitor.class);

    /** The interval at which {@link #check} must be called. An idle network has no other timer. */
    static final long CHECK_MILLIS = 500;

    /**
     * The shorter check interval that applies when a member has just become unreachable and a relay is being sought. It
     * still leaves time for a late direct response to make the relay unnecessary.
     */
    private static final long SOON_MILLIS = 50;

    /**
     * Caps the elapsed time that is counted between two checks. Otherwise, after a pause of this process, all
     * outstanding pings would seem to have timed out.
     */
    private static final long MAX_STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(600);

    /** How long to wait for a direct TCP connection before probing relays. */
    private static final long CONNECT_NANOS = TimeUnit.MILLISECONDS.toNanos(400);

    /**
     * How often other members are asked whether they can relay, during the first seconds after a member becomes
     * unreachable.
     */
    private static final long PROBE_NANOS = TimeUnit.MILLISECONDS.toNanos(150);

    /**
     * How often other members are asked whether they can relay, once the first seconds have brought no success. Also
     * the time allowed for connecting through one relay before the next is tried.
     */
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * How long the search for a relay runs at full speed before it slows down. The search is also abandoned if nothing
     * is sent to the unreachable member for this long.
     */
    private static final long SEARCH_NANOS = TimeUnit.SECONDS.toNanos(3);

    /**
     * How many members are asked at once whether they can relay. After {@code ROUNDS} attempts, different members are
     * asked.
     */
    private static final int RELAYS_ASKED = 3;

    private static final int ROUNDS = 4;

    /**
     * How many other backends a backend connects to when it has no member to ask. It chooses the first backends in the view, because
     * they become the coordinators if the load balancers have really failed.
     */
    private static final int BACKENDS_DIALLED = 2;

    /** The direct link to a member counts as broken once a relay has been in use for this long. */
    private static final long BROKEN_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * Grace period before a broken link is reported for a member that has never had a direct connection. A member
     * behind NAT cannot be dialled, so it has to open the connection. That can take a while: the member may wait a
     * second before retrying, and the first TLS handshakes of a new process can take several seconds.
     */
    private static final long NEVER_LINKED_NANOS = TimeUnit.SECONDS.toNanos(10);

    /**
     * Idle time between two load balancers after which a heartbeat is requested. It is short because they depend on
     * each other for every change.
     */
    private static final long QUIET_LOAD_BALANCERS_MILLIS = 1_000;

    /**
     * Idle time on a backend's connection after which a heartbeat is requested. This is longer than the idle time
     * between two load balancers. Detecting a dead backend is less urgent, because load balancers already avoid its
     * endpoints as soon as client requests fail or stall.
     */
    private static final long QUIET_BACKEND_MILLIS = 3_000;

    /** The search for a relay to one member. */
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

    /** The connected members that have, or once had, a direct connection. */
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
     * Returns how long {@code connection} may be idle before it is pinged. For a member of the view, the ping is
     * delayed by one check interval, so that the regular heartbeat gets its chance first.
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
     * Starts or extends the search for a relay to a member. Called when a message is waiting for that member and a
     * direct connection is still being attempted.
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
     * Pings a member that has left a heartbeat or several probes unanswered. The connection's idle time alone would trigger the ping too late, because handshakes
     * and relayed frames reset it although the failure detector does not see them.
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
        boolean replaced = connection.relayed()
                && connection.dialled()
                && direct != null
                && direct.liveness().answeredAfter(connection.createdNanos());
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
            if (now - connection.openedNanos() > BROKEN_NANOS) {
                boolean confirmed = linked.contains(peer.id()) || now - connection.openedNanos() > NEVER_LINKED_NANOS;
                Role relay = connection.isRelayedByLoadBalancer() ? Role.LOAD_BALANCER : Role.BACKEND;
                MemberAddress.decode(peer.address())
                        .ifPresent(member -> relayed.add(new BrokenLink(member, relay, confirmed)));
            }
        }
    }

    /**
     * Returns whether a connection is unresponsive. On a direct connection, any data since the last ping is a sign of
     * life. A relayed connection must answer the ping itself, because the relay could be delivering old data.
     */
    private boolean isSilent(MemberConnection connection) {
        return connection.relayed()
                ? connection.liveness().waitedNanos() > quietNanos
                : connection.liveness().silentSincePing();
    }

    /**
     * Starts looking for a third member that can relay messages to {@code member}, or keeps the current search alive.
     * Returns null between two backends, which do not use relays.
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
        // Shuffle, so that a relay that responds quickly but forwards nothing is not chosen every time.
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
            // A backend normally has no connections to other backends, so it must open some before it can ask for a
            // relay.
            connections.backendsInView().stream()
                    .limit(BACKENDS_DIALLED)
                    .filter(backend -> connections.at(backend) == null)
                    .forEach(connector::dial);
            return;
        }
        for (RemoteMember relay : candidates) {
            relays.probe(relay.id(), member);
            if (search.rounds == ROUNDS) {
                // The probes may be unanswered because the relay itself has failed.
                testLink(relay.id());
            }
        }
        search.rounds++;
        search.nextNanos = now + (search.isNew(now) ? PROBE_NANOS : RETRY_NANOS);
    }

    /**
     * Returns the relays to probe. Load balancers are preferred because they are connected to all members. Backends are
     * added after the first round, or if there is no load balancer.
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
     * Picks a few members of {@code all} to try as relays. The same ones are picked several times in a row, because
     * they may first have to connect to the unreachable member.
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
