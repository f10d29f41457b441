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
 * Applications may want the same port for different protocols: HTTP, raw TCP or TLS passthrough. This class decides
 * which protocol the port speaks.
 *
 * <p>Static backends have the highest priority, followed by the operator's other applications, and then tenants. In a
 * tie, the port keeps its current protocol. HTTPS and TLS passthrough can share a port if they use different hosts.
 */
final class PortUsage {
    private final ListenPort port;
    private final int number;
    /**
     * The applications that request this port, grouped by protocol and sorted by priority. The integer is a reference
     * count, because an application can request the port for many hosts.
     */
    private final Map<Route.Kind, TreeMap<Claimant, Integer>> byKind = new EnumMap<>(Route.Kind.class);
    /** Hosts that use TLS passthrough on a port that otherwise terminates TLS. */
    private final Set<String> passedOn = new HashSet<>();

    private ClaimPolicy policy;
    private Route.Kind use = Route.Kind.HTTP;
    /** The application that determined this port's protocol, or null if the port is unused. */
    private @Nullable Claimant holder;
    /**
     * While an application restarts, another one may take its port for a different protocol. If the original
     * application has come back and wants the port again, this is its claim. Otherwise, null.
     */
    private @Nullable RouteClaim returned;

    /**
     * Present if the port is reserved for the load balancer's own DNS or HTTP/3 service. Raw TCP and UDP applications
     * cannot use a reserved port.
     */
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
        copy.returned = returned;
        copy.reserved = reserved;
        return copy;
    }

    /** Returns whether any application requests this port for raw TCP or TLS passthrough. */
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

    /**
     * Replaces the policy. Afterwards, the caller must call {@link #settle(String, List)} for every host, and finally
     * {@link #settle()}.
     */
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

    /**
     * Chooses the port's protocol for the operator's applications. Call this whenever the port's claims change. For
     * ports used only by tenants, see {@code settleAmongLimited}.
     */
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
     * Lets the tenants' applications determine this port's protocol, such as HTTP or raw TCP. Does nothing if one of
     * the operator's applications wants the port.
     *
     * @param admitted for each kind of route, the eligible application with the highest priority
     */
    void settleAmongLimited(Map<Route.Kind, Claimant> admitted) {
        boolean limited = byKind.values().stream()
                .allMatch(claimants ->
                        claimants.isEmpty() || claimants.firstKey().rank().limited());
        if (limited) {
            decide(admitted);
        }
    }

    /**
     * Gives this port back to its previous application, after that application or the load balancer has restarted.
     * Another application may have taken the port meanwhile, but keeps it only with a higher priority.
     *
     * <p>The caller must then call {@code settle} for both the host and the port.
     *
     * @param claims all claims on the host in order of priority
     */
    void giveBack(String host, RouteClaim claim, List<RouteClaim> claims) {
        Claimant.Rank rank = claim.claimant().rank();
        if (holder == null || rank.compareTo(holder.rank()) <= 0) {
            returned = claim;
        }
        for (RouteClaim other : claims) {
            if (other.port() == number && other.claimant().rank().compareTo(rank) < 0) {
                return;
            }
        }
        if (claim.kind() == Route.Kind.PASSTHROUGH) {
            passedOn.add(host);
        } else {
            passedOn.remove(host);
        }
    }

    /** Returns whether this port is still reserved for a stopped application that used it with a different protocol. */
    boolean awaitsHolder(AbsentClaims absent) {
        return absent.holdsAgainst(this, returned == null ? use : returned.kind());
    }

    /**
     * Returns whether two kinds of route need different TCP protocols on this port, as HTTP and raw TCP do. Such routes
     * cannot coexist, even if they are for different hosts.
     */
    boolean excludes(Route.Kind kind, Route.Kind other) {
        return kind != Route.Kind.UDP && other != Route.Kind.UDP && useFor(kind) != useFor(other);
    }

    /** Returns whether the port currently speaks the protocol that {@code kind} needs. */
    boolean suits(Route.Kind kind) {
        return isInUseAs(useFor(kind));
    }

    private Route.Kind useFor(Route.Kind kind) {
        return kind == Route.Kind.PASSTHROUGH && policy.tls().terminates(number) ? Route.Kind.HTTP : kind;
    }

    private void decide(Map<Route.Kind, Claimant> firsts) {
        if (returned != null) {
            Claimant admitted = firsts.get(returned.kind());
            if (!claimants(returned.kind()).containsKey(returned.claimant())) {
                returned = null;
            } else if (admitted != null
                    && admitted.rank() == returned.claimant().rank()) {
                use = useFor(returned.kind());
                holder = admitted;
                returned = null;
            }
        }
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

    /**
     * Two applications may want the same port for different protocols, such as HTTP and raw TCP. Returns whether {@code
     * one} wins. The operator beats a tenant; between equals, the port keeps its current protocol.
     */
    private boolean hasPriority(Claimant one, Route.Kind kind, Claimant other, Route.Kind otherKind) {
        int order = one.rank().compareTo(other.rank());
        if (order != 0 || isInUseAs(otherKind)) {
            return order < 0;
        }
        return isInUseAs(kind) || one.compareTo(other) < 0;
    }

    /**
     * Sets whether the load balancer needs this port for itself.
     *
     * @param reason the result of {@link ReservedPorts#reason}; empty if the port is not reserved
     */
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

    /**
     * Returns the highest-priority application that requests a route of the given kind on this port. On a port that
     * terminates TLS, passthrough routes share the HTTP listener, so they count as HTTP routes.
     */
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
     * Decides whether TLS is terminated or passed through for a host.
     *
     * @param claims all claims on the host in order of priority, including claims on other ports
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
     * A configuration file and a container on the same backend may want this port for different protocols. For example,
     * one may need HTTP and the other raw TCP. This method decides in favor of the file.
     *
     * @param absent the routes of applications that are restarting, which still count in the decision
     */
    void preferFiles(FilePriority priority, Function<String, List<RouteClaim>> claimsAt, AbsentClaims absent) {
        if (isInUse() && !policy.isHttpOnly(port)) {
            changeUse(priority, absent);
        }
        if (policy.tls().terminates(number)) {
            for (String host : priority.hosts()) {
                changeUse(priority, host, claimsAt.apply(host), absent);
            }
        }
    }

    private void changeUse(FilePriority priority, AbsentClaims absent) {
        List<Claimant> served = new ArrayList<>();
        TreeMap<Claimant, Route.Kind> waiting = new TreeMap<>();
        byKind.forEach((kind, claimants) -> {
            for (Claimant claimant : claimants.keySet()) {
                if (suits(kind)) {
                    served.add(claimant);
                } else if (!priority.isContainer(claimant)) {
                    waiting.put(claimant, useFor(kind));
                }
            }
        });
        if (!waiting.isEmpty()
                && priority.displaces(waiting.firstKey(), served)
                && !awaitsThirdParty(priority, waiting.firstKey(), absent.all())) {
            use = waiting.firstEntry().getValue();
            settle();
        }
    }

    private void changeUse(FilePriority priority, String host, List<RouteClaim> claims, AbsentClaims absent) {
        List<Claimant> served = new ArrayList<>();
        List<Claimant> waiting = new ArrayList<>();
        for (RouteClaim claim : claims) {
            if (claim.port() != number || claim.kind().takesWholePort()) {
                continue;
            }
            if (passedOn.contains(host) == (claim.kind() == Route.Kind.PASSTHROUGH)) {
                served.add(claim.claimant());
            } else if (!priority.isContainer(claim.claimant())) {
                waiting.add(claim.claimant());
            }
        }
        if (!waiting.isEmpty()
                && priority.displaces(waiting.get(0), served)
                && !awaitsThirdParty(priority, waiting.get(0), absent.at(host))
                && !passedOn.remove(host)) {
            passedOn.add(host);
        }
    }

    /**
     * Returns whether this port is reserved for another machine's application that is temporarily down.
     *
     * @param file the application that wants the port, defined in a configuration file
     */
    private boolean awaitsThirdParty(FilePriority priority, Claimant file, List<AbsentClaims.Entry> absent) {
        return absent.stream()
                .filter(entry -> entry.claim().listenPort().equals(port))
                .map(entry -> entry.claim().claimant())
                .anyMatch(other -> other.rank().compareTo(file.rank()) <= 0
                        && !priority.isContainer(other)
                        && !priority.isFile(other));
    }

    /** Returns the application that receives all traffic on this port, if any. */
    Optional<String> wholeHolder() {
        return use.takesWholePort() && !isWithheld(use)
                ? Optional.ofNullable(holder).map(Claimant::application)
                : Optional.empty();
    }

    /** Returns whether the listener handles TLS, either to terminate it or to read the server name. */
    boolean speaksTls() {
        return use == Route.Kind.PASSTHROUGH || decrypts();
    }

    boolean decrypts() {
        return use == Route.Kind.HTTP && policy.tls().terminates(number);
    }

    /**
     * Returns whether a route of the given {@code kind} can be served for {@code host} on this port. For example, an
     * HTTP route cannot be served if the host's TLS connections are passed through.
     */
    boolean forwards(Route.Kind kind, String host) {
        return !isWithheld(kind)
                && kind
                        == switch (use) {
                            case HTTP -> passedOn.contains(host) ? Route.Kind.PASSTHROUGH : Route.Kind.HTTP;
                            case TCP, UDP, PASSTHROUGH -> use;
                        };
    }

    /**
     * Returns the reason why a requested route cannot be served on this port, such as the port being used for another
     * protocol.
     *
     * @param claims all routes requested on the host, in order of priority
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
