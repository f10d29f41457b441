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
 * Finds broken links and goes around them before JGroups suspects anybody. On the event loop, unless a method says
 * otherwise.
 *
 * <ol>
 *   <li>A connection that was written to and stays quiet gets a ping. Heartbeats keep a working one from being quiet.
 *   <li>If no answer comes, or no connection can be made, other members are asked whether they reach the member. This
 *       is the indirect probe of SWIM (Das, Gupta and Motivala, 2002).
 *   <li>If the member answers a probe, a connection through that {@link Relays relay} is opened.
 *   <li>The direct way is dialled again and again. When it works, the relayed connection is closed.
 * </ol>
 *
 * <p>A connection whose ping gets no answer is closed. TCP would repeat its packets more and more rarely, and notice
 * only after many seconds that the network is back.
 */
final class LinkMonitor {
    private static final Logger LOG = LoggerFactory.getLogger(LinkMonitor.class);

    /** The interval at which {@link #check} must be called. An idle network has no other timer. */
    static final long CHECK_MILLIS = 500;

    /** Time between two checks while a search is new, ms. A direct answer has that long to come first. */
    private static final long SOON_MILLIS = 50;

    /** At most this much of the time between two checks counts, because this process may have been paused. */
    private static final long MAX_STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(600);

    /** Time for TCP to connect before relays are asked. */
    private static final long CONNECT_NANOS = TimeUnit.MILLISECONDS.toNanos(400);

    /** Time between two rounds of probes while a search is new. */
    private static final long PROBE_NANOS = TimeUnit.MILLISECONDS.toNanos(150);

    /** Time between later rounds, and for a relayed handshake before another relay is tried too. */
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** A search is new for this time. It ends if nothing was sent to its member for this time. */
    private static final long SEARCH_NANOS = TimeUnit.SECONDS.toNanos(3);

    /** Members that are asked in one round, and rounds until others are asked. */
    private static final int RELAYS_ASKED = 3;

    private static final int ROUNDS = 4;

    /** A link counts as broken when its relayed connection is this old. */
    private static final long BROKEN_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * A member with which there never was a direct connection gets so long before that is reported. If it is behind NAT, only it can make one. It may pause for a
     * second before it dials again, and the first TLS handshakes of a process that has just started can take several more.
     */
    private static final long NEVER_LINKED_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** Silence after which a member is asked for a heartbeat, ms. The load balancers depend on each other for every change. */
    private static final long QUIET_LOAD_BALANCERS_MILLIS = 1_000;

    /** The same to or from a backend. A load balancer avoids its endpoints as soon as requests fail or stall, and needs no heartbeat for that. */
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

    /** The connected members with which there is or was a direct connection. */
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

    /** See {@link MemberNetwork#setHeartbeats}. Any thread. */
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

    /** Silence after which a connection gets a ping. A member of the view is asked for a heartbeat one check earlier. */
    private long pingAfterNanos(MemberConnection connection) {
        return !connections.isViewed(connection.peer())
                ? quietNanos
                : TimeUnit.MILLISECONDS.toNanos(quietMillis(connection.peer().id()) + CHECK_MILLIS);
    }

    /** Members of the view that this one reaches only through a relay. Any thread. */
    List<BrokenLink> brokenLinks() {
        return broken;
    }

    /** A message is for a member with which there is no connection. Its address is being dialled. */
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

    /** Call it twice a second. */
    void check() {
        long now = System.nanoTime();
        long step = Math.min(now - checkedNanos, MAX_STEP_NANOS);
        checkedNanos = now;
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

    /** What arrives through a relay may be old, so only an answer counts there. */
    private boolean isSilent(MemberConnection connection) {
        return connection.relayed()
                ? connection.liveness().waitedNanos() > quietNanos
                : connection.liveness().silentSincePing();
    }

    /** Begins or prolongs a search. Null between two backends. */
    private @Nullable Search search(UUID member, long now) {
        if (own != Role.LOAD_BALANCER && !MemberAddress.isLoadBalancer(member)) {
            return null;
        }
        Search search = searches.computeIfAbsent(member, id -> new Search(now));
        search.neededNanos = now;
        return search;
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
        if (now == search.beganNanos
                || now - search.nextNanos < 0
                || (address != null && !connections.dials().failing(address, now - CONNECT_NANOS))) {
            return;
        }
        List<Relays.Route> routes = new ArrayList<>(search.routes.values());
        search.routes.clear();
        // At random, so that a relay that answers first and then passes nothing on is not chosen every time.
        Collections.shuffle(routes);
        routes.sort(Comparator.comparing(route -> route.relay().restricted()));
        for (Relays.Route route : routes) {
            if (relays.dial(route)) {
                search.nextNanos = now + RETRY_NANOS;
                return;
            }
        }
        candidates(member, search).forEach(relay -> relays.probe(relay.id(), member));
        search.rounds++;
        search.nextNanos = now + (search.isNew(now) ? PROBE_NANOS : RETRY_NANOS);
    }

    /** Load balancers, which are connected with everybody. Backends too if there is none, or after the first round. */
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

    /** The same ones for some rounds, because a relay may have to connect first. */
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
