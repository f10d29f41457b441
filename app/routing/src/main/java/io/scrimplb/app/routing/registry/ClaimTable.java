package io.scrimplb.app.routing.registry;

import io.scrimplb.app.model.application.Route;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Records which routes each application has requested (its claims), by host. When an application requests the same
 * paths on several hosts, those hosts share one list of claims, so each additional host costs only a map entry. {@link
 * RouteAssignment} resolves conflicts between the claims.
 */
final class ClaimTable {
    private SortedMap<String, List<RouteClaim>> hosts = new TreeMap<>();
    private SortedMap<ListenPort, PortUsage> ports = new TreeMap<>();
    private ClaimPolicy policy;
    private long sequence;
    private boolean shared;

    ClaimTable(ClaimPolicy policy) {
        this.policy = policy;
    }

    /** Creates a copy-on-write copy of {@code previous}, the table of the previous plan. */
    ClaimTable(ClaimTable previous) {
        this(previous.policy);
        hosts = previous.hosts;
        ports = previous.ports;
        sequence = previous.sequence;
        shared = true;
    }

    /**
     * Copies the maps if they are still shared with the previous plan. Must be called before any modification, so that
     * the previous plan is not affected.
     */
    void unshare() {
        if (shared) {
            hosts = new TreeMap<>(hosts);
            ports = new TreeMap<>(ports);
            ports.replaceAll((port, usage) -> usage.copy());
            shared = false;
        }
    }

    /** Replaces the policy after a reload. */
    void setPolicy(ClaimPolicy next) {
        unshare();
        policy = next;
        sequence++;
        ports.values().forEach(claims -> claims.policy(next));
        hosts.forEach((host, claims) -> claims.forEach(claim -> port(claim).settle(host, claims)));
        ports.values().forEach(PortUsage::settle);
    }

    /** Returns a number that increases with every change that could affect a {@link RouteAssignment}. */
    long revision() {
        return sequence;
    }

    /** Returns, for each host, the paths that applications have requested on it, highest priority first. */
    SortedMap<String, List<RouteClaim>> hosts() {
        return Collections.unmodifiableSortedMap(hosts);
    }

    List<RouteClaim> at(String host) {
        return hosts.getOrDefault(host, List.of());
    }

    /** Returns the usage of each claimed port. */
    SortedMap<ListenPort, PortUsage> ports() {
        return Collections.unmodifiableSortedMap(ports);
    }

    PortUsage port(RouteClaim claim) {
        return Objects.requireNonNull(ports.get(claim.listenPort()));
    }

    /**
     * Replaces the routes that {@code application} requests. Routes are first come, first served, so a path that it has
     * requested before keeps its position in the queue.
     *
     * @param before the requests passed as {@code after} in the previous call
     */
    void replace(String application, Collection<RouteClaim.Request> before, Collection<RouteClaim.Request> after) {
        apply(new Change(application, false, after, ++sequence), before);
    }

    /**
     * Replaces the routes to block if {@code application} disappears; see {@link ClosedPaths}. The routes that the
     * application requests for normal service are stored separately and do not change.
     */
    void replaceClosed(
            String application, Collection<RouteClaim.Request> before, Collection<RouteClaim.Request> after) {
        apply(new Change(application, true, after, ++sequence), before);
    }

    /**
     * Lets a backend's application files win over its containers when both request the same path, host or port.
     *
     * @param ofContainers the hosts that the backend's containers request
     */
    void preferFiles(FilePriority priority, Set<String> ofContainers) {
        for (String host : ofContainers) {
            moveFilesForward(host, priority);
        }
        for (ListenPort port : List.copyOf(ports.keySet())) {
            if (Objects.requireNonNull(ports.get(port)).hasRawClaims()) {
                unshare();
                if (Objects.requireNonNull(ports.get(port)).preferFiles(priority, ofContainers, this::at)) {
                    sequence++;
                }
            }
        }
    }

    /**
     * Gives applications defined in files priority over containers that request the same path on {@code host}. Both
     * must belong to the same tenant, or both to the operator.
     *
     * <p>Applications queue for a path, and each file moves directly ahead of the container. Moving the container back
     * instead could hand the path to a third application queued between them.
     */
    private void moveFilesForward(String host, FilePriority priority) {
        for (RouteClaim claim : at(host)) {
            Claimant container = claim.claimant();
            if (!priority.isContainer(container) || container.promoted()) {
                continue;
            }
            for (RouteClaim other : at(host)) {
                if (priority.isFile(other.claimant())
                        && other.claimant().compareTo(container) > 0
                        && other.isPeerOf(claim)) {
                    List<String> contested = common(other.paths(), claim.paths());
                    if (!contested.isEmpty()) {
                        move(host, other, contested, other.claimant().inFrontOf(container));
                    }
                }
            }
        }
    }

    /**
     * Gives some of an application's {@code paths} on {@code host} the priority {@code position}. The other paths in
     * {@code claim} keep their priority.
     */
    private void move(String host, RouteClaim claim, List<String> paths, Claimant position) {
        unshare();
        sequence++;
        List<RouteClaim> parts = new ArrayList<>();
        parts.add(new RouteClaim(claim.port(), claim.kind(), paths, position));
        List<String> kept = without(claim.paths(), paths);
        if (!kept.isEmpty()) {
            parts.add(new RouteClaim(claim.port(), claim.kind(), kept, claim.claimant()));
        }
        List<RouteClaim> others = new ArrayList<>(at(host));
        others.remove(claim);
        hosts.put(host, Change.inOrder(others, parts));
        PortUsage port = port(claim);
        port.remove(claim);
        parts.forEach(port::add);
        port.settle(host, at(host));
        port.settle();
    }

    private void apply(Change change, Collection<RouteClaim.Request> before) {
        unshare();
        Set<String> concerned = new LinkedHashSet<>();
        before.forEach(request -> concerned.addAll(request.routes().hosts()));
        change.requests.forEach(request -> concerned.addAll(request.routes().hosts()));
        concerned.forEach(change::at);
        // Reassign the ports only after all hosts have been updated. Midway through, the application may briefly have
        // no routes on its port, and would lose the port to another application.
        change.touched.forEach(PortUsage::settle);
        change.touched.stream().filter(PortUsage::isEmpty).forEach(port -> ports.remove(port.port()));
    }

    /**
     * Updates the table, host by host, when one application changes its routes.
     *
     * <p>Many hosts end up with equal lists of routes, so they share one cached list to save memory. The cache compares
     * keys by identity, because repeatedly hashing lists with thousands of elements would take seconds.
     */
    private final class Change {
        private final String application;
        private final boolean closed;
        private final Collection<RouteClaim.Request> requests;
        private final long sequence;
        private final Map<List<String>, List<String>> paths = new HashMap<>();
        private final Map<List<RouteClaim>, Map<List<RouteClaim>, List<RouteClaim>>> replaced = new IdentityHashMap<>();
        private final Map<RouteClaim, RouteClaim> claims = new HashMap<>();
        private final Set<PortUsage> touched = new LinkedHashSet<>();

        Change(String application, boolean closed, Collection<RouteClaim.Request> requests, long sequence) {
            this.closed = closed;
            this.application = application;
            this.requests = requests;
            this.sequence = sequence;
        }

        void at(String host) {
            List<RouteClaim> present = ClaimTable.this.at(host);
            List<RouteClaim> own = new ArrayList<>();
            List<RouteClaim> others = new ArrayList<>();
            for (RouteClaim claim : present) {
                Claimant claimant = claim.claimant();
                boolean isOwn = claimant.application().equals(application)
                        && claimant.rank().closed() == closed;
                (isOwn ? own : others).add(claim);
            }
            List<RouteClaim> created = claimsAt(host, own);
            if (created.equals(own)) {
                return;
            }
            own.forEach(claim -> port(claim).remove(claim));
            created.forEach(claim ->
                    ports.computeIfAbsent(claim.listenPort(), this::newPort).add(claim));
            List<RouteClaim> next = replaced.computeIfAbsent(present, list -> new HashMap<>())
                    .computeIfAbsent(created, claimed -> inOrder(others, claimed));
            if (next.isEmpty()) {
                hosts.remove(host);
            } else {
                hosts.put(host, next);
            }
            for (RouteClaim claim : own) {
                touch(port(claim), host, next);
            }
            for (RouteClaim claim : created) {
                touch(port(claim), host, next);
            }
        }

        private static List<RouteClaim> inOrder(List<RouteClaim> others, List<RouteClaim> created) {
            List<RouteClaim> all = new ArrayList<>(others);
            all.addAll(created);
            all.sort(Comparator.comparing(RouteClaim::claimant));
            return List.copyOf(all);
        }

        private PortUsage newPort(ListenPort port) {
            return new PortUsage(port, policy);
        }

        private void touch(PortUsage port, String host, List<RouteClaim> next) {
            port.settle(host, next);
            touched.add(port);
        }

        /**
         * Returns the routes that the application now requests on {@code host}, highest priority first.
         *
         * @param own the routes that it requested there before. These keep their position in the queue, because routes
         *     are first come, first served
         */
        private List<RouteClaim> claimsAt(String host, List<RouteClaim> own) {
            List<RouteClaim> created = new ArrayList<>();
            for (RouteClaim.Request one : requests) {
                if (!one.routes().hosts().contains(host)) {
                    continue;
                }
                List<String> open = one.routes().paths();
                for (RouteClaim claim : created) {
                    open = isOf(claim, one) ? without(open, claim.paths()) : open;
                }
                for (RouteClaim claim : own) {
                    if (isOf(claim, one)) {
                        add(created, one.routes(), claim.claimant().withRank(one.rank()), common(claim.paths(), open));
                        open = without(open, claim.paths());
                    }
                }
                add(created, one.routes(), new Claimant(one.rank(), sequence, application, one.rights()), open);
            }
            created.sort((one, other) -> one.claimant().compareTo(other.claimant()));
            return created;
        }

        /**
         * Adds {@code paths} to {@code created}. If an element has the same port, kind and claimant, the paths are
         * merged into it.
         */
        private void add(List<RouteClaim> created, RouteSet routes, Claimant claimant, List<String> paths) {
            if (paths.isEmpty()) {
                return;
            }
            List<String> all = paths;
            for (RouteClaim claim : created) {
                if (claim.port() == routes.port()
                        && claim.kind() == routes.kind()
                        && claim.claimant().equals(claimant)) {
                    created.remove(claim);
                    all = new ArrayList<>(claim.paths());
                    all.addAll(paths);
                    Collections.sort(all);
                    break;
                }
            }
            RouteClaim claim = new RouteClaim(routes.port(), routes.kind(), shared(all), claimant);
            RouteClaim known = claims.putIfAbsent(claim, claim);
            created.add(known == null ? claim : known);
        }

        private List<String> shared(List<String> list) {
            return paths.computeIfAbsent(list, List::copyOf);
        }

        private static boolean isOf(RouteClaim claim, RouteClaim.Request request) {
            Claimant claimant = claim.claimant();
            return claim.port() == request.routes().port()
                    && claim.kind() == request.routes().kind()
                    && claimant.rank().isLike(request.rank())
                    && claimant.rights().equals(request.rights());
        }
    }

    /** Returns the paths that are in both lists. If no path is filtered out, the result is {@code paths} itself. */
    static List<String> common(List<String> paths, List<String> others) {
        if (paths.equals(others)) {
            return paths;
        }
        return select(paths, others, true);
    }

    /**
     * Returns the paths that are not in {@code others}. If no path is filtered out, the result is {@code paths} itself.
     */
    static List<String> without(List<String> paths, List<String> others) {
        if (paths.equals(others)) {
            return List.of();
        }
        return select(paths, others, false);
    }

    private static List<String> select(List<String> paths, List<String> others, boolean there) {
        List<String> selected = null;
        Set<String> known = others.size() > 8 ? Set.copyOf(others) : null;
        for (int i = 0; i < paths.size(); i++) {
            String path = paths.get(i);
            boolean wanted = (known == null ? others.contains(path) : known.contains(path)) == there;
            if (!wanted && selected == null) {
                selected = new ArrayList<>(paths.subList(0, i));
            } else if (wanted && selected != null) {
                selected.add(path);
            }
        }
        return selected == null ? paths : selected;
    }

    /** Returns the highest-priority claim of the given kind on a port, or null if there is none. */
    static @Nullable RouteClaim first(List<RouteClaim> claims, int port, Route.Kind kind) {
        for (RouteClaim claim : claims) {
            if (claim.port() == port && claim.kind() == kind) {
                return claim;
            }
        }
        return null;
    }
}
