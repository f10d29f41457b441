package io.scrimplb.proxy.balance;

import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.health.EndpointHealth;
import io.scrimplb.proxy.health.Hold;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.HashKey;
import io.scrimplb.proxy.spec.SplitSpec;
import io.scrimplb.proxy.telemetry.EndpointFact;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Splits traffic between versions of an application, for example to send 10% of the clients to a new release. Versions
 * are arranged in groups. A <em>serving</em> group gets a percentage of the clients, and a <em>waiting</em> group is on
 * standby in case the serving groups stop.
 *
 * <p>A hash of the client selects the group, so all load balancers agree without shared state. When a group's
 * percentage grows, its existing clients stay in it. Within the group, the upstream's policy selects the endpoint.
 */
final class SplitBalancer implements Balancer {
    private static final int PERCENT = 100;

    /**
     * Length of the address prefix that identifies an IPv6 client. The rest of the address changes periodically (RFC
     * 8981).
     */
    private static final int NETWORK_BYTES = 8;

    /**
     * A group of endpoints that receives a fixed percentage of clients. A group covers one or more application
     * versions.
     */
    private record Group(
            Set<String> versions, List<Endpoint> endpoints, Balancer balancer, int percent, boolean incompatible) {
        Group copy() {
            return new Group(versions, endpoints, balancer.copy(), percent, incompatible);
        }

        boolean hasStopped(long nowNanos) {
            for (int i = 0; i < endpoints.size(); i++) {
                if (!endpoints.get(i).state().health().liveness(nowNanos).isDown()) {
                    return false;
                }
            }
            return true;
        }

        /** Returns whether any endpoint in the group is in service and believed to accept connections. */
        boolean accepts() {
            for (int i = 0; i < endpoints.size(); i++) {
                EndpointHealth health = endpoints.get(i).state().health();
                if (!health.outOfService()
                        && health.hold() != Hold.START_FAILED
                        && !health.ejection().isUnreachable()) {
                    return true;
                }
            }
            return false;
        }

        boolean isOnlyFull(Pick pick) {
            for (int i = 0; i < endpoints.size(); i++) {
                if (pick.awaits(endpoints.get(i))) {
                    return true;
                }
            }
            return false;
        }
    }

    private final Group[] serving;
    private final Group[] waiting;

    /**
     * One balancer for each version, used when a request explicitly asks for that version, for example in a header.
     * Empty if requests cannot ask for a version.
     */
    private final Map<String, Balancer> pinned = new HashMap<>();

    private final HashKey key;
    private final Optional<HashKey> pin;
    private final boolean expectsTakeover;

    /** Whether clients are split between two or more groups of versions. */
    private final boolean divides;

    /**
     * The salt for hashing clients, derived from the application and its versions. Without a salt, the same clients
     * would always get new versions first.
     */
    private final long salt;

    /**
     * Reads the balancing inputs, such as a sticky cookie, from each request. One reader is enough, because all
     * versions use the same policy.
     */
    private final Balancer reader;

    /** See {@link Balancer#compile} for the parameters. The endpoint list must not be empty. */
    SplitBalancer(
            BalancePolicy policy,
            SplitSpec split,
            List<Endpoint> endpoints,
            AtomicInteger cursor,
            EndpointTokens tokens) {
        List<Group> inService = new ArrayList<>();
        List<Group> kept = new ArrayList<>();
        StringBuilder names = new StringBuilder(endpoints.get(0).key().upstream());
        for (SplitSpec.Group group : split.groups()) {
            List<Endpoint> own = endpoints.stream()
                    .filter(endpoint -> group.versions().contains(endpoint.version()))
                    .toList();
            if (own.isEmpty()) {
                continue;
            }
            boolean first = inService.isEmpty() && !group.waits();
            Balancer balancer = Balancer.compile(policy, own, first ? cursor : new AtomicInteger(), tokens);
            (group.waits() ? kept : inService)
                    .add(new Group(group.versions(), own, balancer, group.percent(), group.incompatible()));
            if (!first && !group.waits()) {
                names.append(new TreeSet<>(group.versions()));
            }
        }
        this.serving = inService.toArray(new Group[0]);
        this.waiting = kept.toArray(new Group[0]);
        this.key = split.key();
        this.pin = split.pin();
        this.expectsTakeover = split.expectsTakeover();
        this.divides = inService.stream().skip(1).anyMatch(group -> group.percent() > 0);
        this.salt = StableHash.text(names.toString());
        this.reader = Balancer.compile(policy, endpoints.subList(0, 1), new AtomicInteger(), tokens);
        if (pin.isPresent()) {
            endpoints.stream()
                    .filter(endpoint -> !endpoint.version().isEmpty())
                    .collect(Collectors.groupingBy(Endpoint::version))
                    .forEach((version, own) ->
                            pinned.put(version, Balancer.compile(policy, own, new AtomicInteger(), tokens)));
        }
    }

    private SplitBalancer(SplitBalancer other) {
        serving = Arrays.stream(other.serving).map(Group::copy).toArray(Group[]::new);
        waiting = Arrays.stream(other.waiting).map(Group::copy).toArray(Group[]::new);
        other.pinned.forEach((version, balancer) -> pinned.put(version, balancer.copy()));
        key = other.key;
        pin = other.pin;
        expectsTakeover = other.expectsTakeover;
        divides = other.divides;
        salt = other.salt;
        reader = other.reader;
    }

    @Override
    public Balancer copy() {
        return new SplitBalancer(this);
    }

    @Override
    public boolean reads() {
        return divides || pin.isPresent() || reader.reads();
    }

    /**
     * Stores the request data needed for balancing in {@code pick}. No version is chosen yet, because the traffic split
     * may change while the request waits in a queue.
     */
    @Override
    public void read(RequestView request, Pick pick) {
        reader.read(request, pick);
        if (pin.isPresent()) {
            pick.setVersion(request.value(pin.get()));
        }
        if (divides) {
            pick.setPercentile(Math.floorMod(StableHash.mix(client(request) ^ salt), PERCENT));
        }
    }

    private long client(RequestView request) {
        String named = key.source() == HashKey.Source.CLIENT ? null : request.value(key);
        if (named != null) {
            return StableHash.text(named);
        }
        byte[] address = request.client().getAddress();
        return StableHash.bytes(address, 0, Math.min(address.length, NETWORK_BYTES));
    }

    @Override
    public @Nullable Endpoint pick(Pick pick) {
        if (pick.isVersionChosen()) {
            Endpoint chosen = first(serving, pick);
            return chosen == null ? first(waiting, pick) : chosen;
        }
        Balancer asked = pick.version() == null ? null : pinned.get(pick.version());
        if (asked != null) {
            // The request asks for a specific version, so never fall back to another. Whoever is testing that version
            // needs to see its failures.
            return asked.pick(pick);
        }
        Group own = groupOf(pick);
        Endpoint best = own == null ? null : own.balancer().pick(pick);
        if (best != null && best.fit()) {
            return best;
        }
        if (own != null && (own.balancer().session(pick) != null || (divides && own.isOnlyFull(pick)))) {
            // The client has a sticky session, or its version is merely busy. Keep the client on that version, even if
            // the request has to wait for an endpoint.
            return best;
        }
        for (Group other : serving) {
            if (other != own && (best == null || !best.fit())) {
                best = better(best, other.balancer().pick(pick), pick);
            }
        }
        Group standIn = standIn(pick.nowNanos());
        return standIn == null ? best : better(best, standIn.balancer().pick(pick), pick);
    }

    @Override
    public @Nullable Endpoint session(Pick pick) {
        if (!reader.binds()) {
            return null;
        }
        if (pick.isVersionChosen()) {
            Endpoint own = session(serving, pick);
            return own == null ? session(waiting, pick) : own;
        }
        Balancer asked = pick.version() == null ? null : pinned.get(pick.version());
        if (asked != null) {
            return asked.session(pick);
        }
        Group standIn = standIn(pick.nowNanos());
        Group own = standIn == null ? groupOf(pick) : standIn;
        return own == null ? null : own.balancer().session(pick);
    }

    private static @Nullable Endpoint session(Group[] groups, Pick pick) {
        for (Group group : groups) {
            Endpoint found = group.balancer().session(pick);
            if (found != null) {
                return found;
            }
        }
        return null;
    }

    @Override
    public Set<String> versionsFor(Pick pick) {
        String asked = pick.version();
        if (asked != null && pinned.containsKey(asked)) {
            return Set.of(asked);
        }
        Group own = groupOf(pick);
        return own == null ? Set.of() : own.versions();
    }

    @Override
    public boolean dividesClients() {
        return divides;
    }

    private static @Nullable Endpoint first(Group[] groups, Pick pick) {
        for (Group group : groups) {
            Endpoint found = group.balancer().pick(pick);
            if (found != null) {
                return found;
            }
        }
        return null;
    }

    /**
     * Assigns the client to a group of versions, by sticky cookie or else by percentage. Returns null if no group is
     * serving.
     */
    private @Nullable Group groupOf(Pick pick) {
        for (Group group : serving) {
            if (group.balancer().knowsCookie(pick)) {
                return group;
            }
        }
        int end = 0;
        for (int i = 1; i < serving.length && pick.percentile() >= 0; i++) {
            end += serving[i].percent();
            if (pick.percentile() < end) {
                return serving[i];
            }
        }
        return serving.length == 0 ? null : serving[0];
    }

    /** Returns the endpoint that is more suitable for the request, preferring {@code first} in a tie. */
    private static @Nullable Endpoint better(@Nullable Endpoint first, @Nullable Endpoint second, Pick pick) {
        return first == null || (second != null && !pick.standing(first).isAtLeast(pick.standing(second)))
                ? second
                : first;
    }

    /**
     * Returns the group of standby versions to fail over to, or null if there should be no failover. Once all active
     * versions have stopped, the first compatible standby group that is still running takes over.
     */
    private @Nullable Group standIn(long nowNanos) {
        for (Group group : serving) {
            if (!group.hasStopped(nowNanos)) {
                return null;
            }
        }
        for (Group group : waiting) {
            if (!group.incompatible() && !group.hasStopped(nowNanos)) {
                return group;
            }
        }
        // All versions appear to be down, which suggests a misconfigured health check. Choose again, this time asking
        // only whether a version accepts connections.
        for (Group group : serving) {
            if (group.accepts()) {
                return null;
            }
        }
        for (Group group : waiting) {
            if (!group.incompatible() && group.accepts()) {
                return group;
            }
        }
        return null;
    }

    @Override
    public boolean usesVersions() {
        return true;
    }

    @Override
    public boolean keepsWaiting(Endpoint endpoint, long nowNanos) {
        if (!endpoint.state().health().has(EndpointFact.WAITING)) {
            return false;
        }
        Group standIn = standIn(nowNanos);
        return standIn == null || !standIn.endpoints().contains(endpoint);
    }

    @Override
    public boolean hasSuccessor(Pick pick) {
        boolean bound = pick.isVersionChosen() || pinned.containsKey(pick.version());
        return !bound
                && Arrays.stream(waiting)
                        .anyMatch(group -> group.accepts() && (expectsTakeover || !group.incompatible()));
    }

    @Override
    public boolean awaitsTakeover(long nowNanos) {
        return expectsTakeover
                && Arrays.stream(serving).allMatch(group -> group.hasStopped(nowNanos))
                && Arrays.stream(waiting).anyMatch(Group::accepts)
                && standIn(nowNanos) == null;
    }

    @Override
    public boolean binds() {
        return divides || pin.isPresent() || reader.binds();
    }

    @Override
    public @Nullable String setCookie(Endpoint answering, Pick pick) {
        return reader.binds() ? balancerOf(answering).setCookie(answering, pick) : null;
    }

    @Override
    public @Nullable Rating rate(Endpoint endpoint, Pick pick) {
        return balancerOf(endpoint).rate(endpoint, pick);
    }

    private Balancer balancerOf(Endpoint endpoint) {
        for (Group group : serving) {
            if (group.endpoints().contains(endpoint)) {
                return group.balancer();
            }
        }
        for (Group group : waiting) {
            if (group.endpoints().contains(endpoint)) {
                return group.balancer();
            }
        }
        return reader;
    }
}
