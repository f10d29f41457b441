package io.scrimplb.app.routing.registry;

import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.routing.registry.RegistryProblem.Obstacle;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * What a listen port is used for: HTTP, TCP or TLS passthrough; a UDP port has only one use. The best rank decides. Among equal ranks the port keeps its
 * use while somebody needs it, so a TCP application that waits for the port does not break HTTP applications that came after
 * it and are served. Claims of members with join tokens count only where nobody else claims the port, and only if they are not
 * refused.
 *
 * <p>A port that decrypts HTTP can also pass TLS connections on. Each host is then either decrypted or passed on, by the same
 * rule.
 */
final class PortUsage {
    private final ListenPort port;
    private final int number;
    /** Number of claims of each claimant, in order of priority. */
    private final Map<Route.Kind, TreeMap<Claimant, Integer>> byKind = new EnumMap<>(Route.Kind.class);
    /** Hosts that are passed on although the port decrypts. */
    private final Set<String> passedOn = new HashSet<>();

    private ClaimPolicy policy;
    private Route.Kind use = Route.Kind.HTTP;
    /** The claimant that decided the use; null while nobody needs the port. */
    private @Nullable Claimant holder;

    /** Why no application gets all of it. */
    private Optional<Obstacle> reserved = Optional.empty();

    PortUsage(ListenPort port, ClaimPolicy policy) {
        this.port = port;
        this.number = port.number();
        this.policy = policy;
        for (Route.Kind kind : Route.Kind.values()) {
            byKind.put(kind, new TreeMap<>());
        }
    }

    PortUsage copy() {
        PortUsage copy = new PortUsage(port, policy);
        byKind.forEach((kind, claimants) -> copy.claimants(kind).putAll(claimants));
        copy.passedOn.addAll(passedOn);
        copy.use = use;
        copy.holder = holder;
        copy.reserved = reserved;
        return copy;
    }

    /** Whether anybody claims it for something else than HTTP. */
    boolean hasRawClaims() {
        return !claimants(Route.Kind.TCP).isEmpty()
                || !claimants(Route.Kind.PASSTHROUGH).isEmpty();
    }

    boolean hasLimitedClaims() {
        return byKind.values().stream()
                .anyMatch(claimants ->
                        !claimants.isEmpty() && claimants.lastKey().rank().limited());
    }

    ListenPort port() {
        return port;
    }

    /** Replaces the policy. Call {@link #settle(String, List)} for every host and then {@link #settle()} after it. */
    void policy(ClaimPolicy next) {
        policy = next;
    }

    void add(RouteClaim claim) {
        claimants(claim.kind()).merge(claim.claimant(), 1, Integer::sum);
    }

    void remove(RouteClaim claim) {
        claimants(claim.kind()).computeIfPresent(claim.claimant(), (claimant, count) -> count == 1 ? null : count - 1);
    }

    private TreeMap<Claimant, Integer> claimants(Route.Kind kind) {
        return Objects.requireNonNull(byKind.get(kind));
    }

    boolean isEmpty() {
        return byKind.values().stream().allMatch(Map::isEmpty);
    }

    /** Decides the use of the port after a change, unless only members with join tokens claim it. */
    void settle() {
        Map<Route.Kind, Claimant> firsts = new EnumMap<>(Route.Kind.class);
        byKind.forEach((kind, claimants) -> {
            if (!claimants.isEmpty() && !claimants.firstKey().rank().limited()) {
                firsts.put(kind, claimants.firstKey());
            }
        });
        if (!firsts.isEmpty()) {
            decide(firsts);
        }
    }

    /**
     * Decides the use of the port if only members with join tokens claim it.
     *
     * @param admitted the first claimant of each kind whose claim is not refused
     */
    void settleAmongLimited(Map<Route.Kind, Claimant> admitted) {
        boolean limited = byKind.values().stream()
                .allMatch(claimants ->
                        claimants.isEmpty() || claimants.firstKey().rank().limited());
        if (limited) {
            decide(admitted);
        }
    }

    private void decide(Map<Route.Kind, Claimant> firsts) {
        Route.Kind best = Route.Kind.HTTP;
        Claimant first = firstOf(best, firsts);
        for (Route.Kind other : Route.Kind.values()) {
            Claimant candidate = policy.isHttpOnly(port) || other == best ? null : firstOf(other, firsts);
            if (candidate != null && (first == null || hasPriority(candidate, other, first, best))) {
                best = other;
                first = candidate;
            }
        }
        use = best;
        holder = first;
    }

    /** The better rank wins, then the present use of the port, then the earlier claimant. */
    private boolean hasPriority(Claimant one, Route.Kind kind, Claimant other, Route.Kind otherKind) {
        int order = one.rank().compareTo(other.rank());
        if (order != 0 || isInUseAs(otherKind)) {
            return order < 0;
        }
        return isInUseAs(kind) || one.compareTo(other) < 0;
    }

    /** @param reason as {@link ReservedPorts#reason} */
    void reserve(Optional<Obstacle> reason) {
        reserved = reason;
    }

    private boolean isWithheld(Route.Kind kind) {
        return kind.takesWholePort() && reserved.isPresent();
    }

    boolean isInUse() {
        return holder != null;
    }

    private boolean isInUseAs(Route.Kind kind) {
        return isInUse() && kind == use;
    }

    /** Where HTTP is decrypted, passthrough needs the same kind of port. */
    private @Nullable Claimant firstOf(Route.Kind kind, Map<Route.Kind, Claimant> firsts) {
        Claimant first = firsts.get(kind);
        if (!policy.tls().terminates(number) || kind.takesWholePort()) {
            return first;
        }
        if (kind == Route.Kind.PASSTHROUGH) {
            return null;
        }
        Claimant passthrough = firsts.get(Route.Kind.PASSTHROUGH);
        return first == null || (passthrough != null && passthrough.compareTo(first) < 0) ? passthrough : first;
    }

    /**
     * Decides whether a host is decrypted or passed on.
     *
     * @param claims all claims on the host in order of priority, other ports included
     */
    void settle(String host, List<RouteClaim> claims) {
        RouteClaim passthrough = ClaimTable.first(claims, number, Route.Kind.PASSTHROUGH);
        if (passthrough == null || !policy.tls().terminates(number)) {
            passedOn.remove(host);
            return;
        }
        RouteClaim http = ClaimTable.first(claims, number, Route.Kind.HTTP);
        int order = http == null
                ? -1
                : passthrough.claimant().rank().compareTo(http.claimant().rank());
        if (order < 0) {
            passedOn.add(host);
        } else if (order > 0) {
            passedOn.remove(host);
        }
    }

    /**
     * Changes the protocol of the port, or of some of its hosts, where a file is next in line and only containers of the same
     * source need the current protocol. Returns whether anything has changed.
     */
    boolean preferFiles(FilePriority priority, Set<String> hosts, Function<String, List<RouteClaim>> claimsAt) {
        boolean changed = isInUse() && !policy.isHttpOnly(port) && changeUse(priority);
        if (decrypts()) {
            for (String host : hosts) {
                changed |= changeUse(priority, host, claimsAt.apply(host));
            }
        }
        return changed;
    }

    private boolean changeUse(FilePriority priority) {
        List<Claimant> served = new ArrayList<>();
        TreeMap<Claimant, Route.Kind> waiting = new TreeMap<>();
        byKind.forEach((kind, claimants) -> {
            Route.Kind needed =
                    kind == Route.Kind.PASSTHROUGH && policy.tls().terminates(number) ? Route.Kind.HTTP : kind;
            for (Claimant claimant : claimants.keySet()) {
                if (needed == use) {
                    served.add(claimant);
                } else if (!priority.isContainer(claimant)) {
                    waiting.put(claimant, needed);
                }
            }
        });
        if (waiting.isEmpty() || !priority.displaces(waiting.firstKey(), served)) {
            return false;
        }
        use = waiting.firstEntry().getValue();
        settle();
        return true;
    }

    private boolean changeUse(FilePriority priority, String host, List<RouteClaim> claims) {
        List<Claimant> served = new ArrayList<>();
        List<Claimant> waiting = new ArrayList<>();
        for (RouteClaim claim : claims) {
            if (claim.port() != number || claim.kind().takesWholePort()) {
                continue;
            }
            if (forwards(claim.kind(), host)) {
                served.add(claim.claimant());
            } else if (!priority.isContainer(claim.claimant())) {
                waiting.add(claim.claimant());
            }
        }
        if (waiting.isEmpty() || !priority.displaces(waiting.get(0), served)) {
            return false;
        }
        if (!passedOn.remove(host)) {
            passedOn.add(host);
        }
        return true;
    }

    /** The application that gets all that arrives at the port, if one does. */
    Optional<String> wholeHolder() {
        return use.takesWholePort() && !isWithheld(use)
                ? Optional.ofNullable(holder).map(Claimant::application)
                : Optional.empty();
    }

    /** Whether the listener speaks TLS, either to decrypt or to read the requested name. */
    boolean speaksTls() {
        return use == Route.Kind.PASSTHROUGH || decrypts();
    }

    boolean decrypts() {
        return use == Route.Kind.HTTP && policy.tls().terminates(number);
    }

    /** Whether the port forwards what arrives for a host in this way. */
    boolean forwards(Route.Kind kind, String host) {
        return !isWithheld(kind)
                && kind
                        == switch (use) {
                            case HTTP -> passedOn.contains(host) ? Route.Kind.PASSTHROUGH : Route.Kind.HTTP;
                            case TCP, UDP, PASSTHROUGH -> use;
                        };
    }

    /**
     * Why the port does not forward what a claim asks for.
     *
     * @param claims all claims on the host in order of priority
     */
    Obstacle obstacle(RouteClaim claim, String host, List<RouteClaim> claims) {
        if (isWithheld(claim.kind())) {
            return reserved.orElseThrow();
        }
        Route.Kind present =
                !claim.kind().takesWholePort() && forwards(Route.Kind.PASSTHROUGH, host) ? Route.Kind.PASSTHROUGH : use;
        RouteClaim sameHost = ClaimTable.first(claims, number, present);
        Claimant first = sameHost == null ? holder : sameHost.claimant();
        if (first == null) {
            return RegistryProblem.PORT_RESERVED_FOR_HTTP.obstacle(port);
        }
        if (present.takesWholePort() || claim.kind().takesWholePort()) {
            return RegistryProblem.PORT_TAKEN.obstacle(
                    port, first.application(), present == Route.Kind.PASSTHROUGH ? "TLS" : present.name());
        }
        return present == Route.Kind.HTTP
                ? RegistryProblem.HOST_SERVED_BY_HTTP.obstacle(first.application())
                : RegistryProblem.HOST_PASSED_THROUGH.obstacle(first.application());
    }
}
