package io.scrimplb.app.routing.registry;

import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.routing.registry.AbsentClaims.Standing;
import io.scrimplb.membership.Claims;
import java.nio.charset.StandardCharsets;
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
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Records the routes that applications have claimed, by host. {@link RouteAssignment} resolves conflicts between
 * claims. To save memory, hosts with identical claims can share one list.
 */
final class ClaimTable {
    /** Maximum size of the saved claims. This is enough for about 40,000 hosts with one path each. */
    static final int MAX_SAVED_BYTES = 3 << 20;

    private SortedMap<String, List<RouteClaim>> hosts = new TreeMap<>();
    private SortedMap<ListenPort, PortUsage> ports = new TreeMap<>();
    private AbsentClaims absent = new AbsentClaims();
    /**
     * If a file and a container on the same backend define the same route, the file wins. For each backend that has
     * both, this map tells which applications come from which source.
     */
    private SortedMap<String, FilePriority> filePriorities = new TreeMap<>();

    private ClaimPolicy policy;
    private Uptime now = Uptime.START;
    private long sequence;
    private boolean shared;

    ClaimTable(ClaimPolicy policy) {
        this.policy = policy;
    }

    /** Creates a copy that shares its data with {@code previous} until the first modification. */
    ClaimTable(ClaimTable previous) {
        this(previous.policy);
        hosts = previous.hosts;
        ports = previous.ports;
        absent = previous.absent;
        filePriorities = previous.filePriorities;
        now = previous.now;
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
            absent = absent.copy();
            filePriorities = new TreeMap<>(filePriorities);
            shared = false;
        }
    }

    void setTime(Uptime time) {
        now = time;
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

    /** Returns the route claims by host. Each list is sorted by priority, highest first. */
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
     * Replaces an application's route claims. Unchanged claims keep their priority.
     *
     * @param before the routes that the application requested last time
     */
    void replace(String application, Collection<RouteClaim.Request> before, Collection<RouteClaim.Request> after) {
        apply(new Change(application, false, after, ++sequence), before);
    }

    /**
     * Like {@code replace}, but for the placeholder routes that block a protected application's URLs while it is down.
     */
    void replaceClosed(
            String application, Collection<RouteClaim.Request> before, Collection<RouteClaim.Request> after) {
        apply(new Change(application, true, after, ++sequence), before);
    }

    /**
     * Returns whether {@code application} claims a route on {@code host}. A claim remembered during a restart also
     * counts.
     */
    boolean isClaimedBy(String application, String host) {
        return Stream.concat(at(host).stream(), absent.at(host).stream().map(AbsentClaims.Entry::claim))
                .anyMatch(claim -> claim.claimant().application().equals(application));
    }

    boolean hasLimitedClaims() {
        return ports.values().stream().anyMatch(PortUsage::hasLimitedClaims);
    }

    /**
     * Returns the claims on {@code host}, highest priority first. If an application is temporarily absent, for example
     * while its backend restarts, its claims are sorted by the priority they had before it left.
     */
    List<RouteClaim> bySeniority(String host) {
        if (absent.at(host).isEmpty()) {
            return at(host);
        }
        List<Map.Entry<Claimant, RouteClaim>> positions = new ArrayList<>();
        for (RouteClaim claim : at(host)) {
            List<String> rest = claim.paths();
            for (AbsentClaims.Entry entry : absent.at(host)) {
                RouteClaim former = entry.claim();
                if (claim.remembers(former)) {
                    positions.add(Map.entry(former.claimant(), claim.withPaths(common(rest, former.paths()))));
                    rest = without(rest, former.paths());
                }
            }
            positions.add(Map.entry(claim.claimant(), claim.withPaths(rest)));
        }
        return positions.stream()
                .sorted(Map.Entry.comparingByKey())
                .map(Map.Entry::getValue)
                .filter(claim -> !claim.paths().isEmpty())
                .toList();
    }

    /**
     * Saves which application has which route, so that {@link #restore} can give the routes back after a restart. The
     * size is limited, and the operator's routes take priority over the tenants'.
     */
    String toText() {
        List<List<AbsentClaims.Entry>> groups =
                List.of(new ArrayList<>(), new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
        for (AbsentClaims.Entry entry : absent.all()) {
            groups.get(savingOrder(at(entry.host()), entry.claim())).add(entry);
        }
        for (Map.Entry<String, List<RouteClaim>> host : hosts.entrySet()) {
            for (RouteClaim claim : host.getValue()) {
                if (!claim.claimant().rank().remembered()) {
                    groups.get(savingOrder(host.getValue(), claim)).add(toAbsent(host.getKey(), claim));
                }
            }
        }
        StringBuilder text = new StringBuilder();
        for (List<AbsentClaims.Entry> group : groups) {
            for (int i = 0; i < group.size() && text.length() < MAX_SAVED_BYTES; i++) {
                group.get(i).appendTo(text);
            }
        }
        return linesThatFit(text.toString());
    }

    private static String linesThatFit(String text) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        if (bytes.length <= MAX_SAVED_BYTES) {
            return text;
        }
        String start = new String(bytes, 0, MAX_SAVED_BYTES, StandardCharsets.UTF_8);
        return start.substring(0, start.lastIndexOf('\n') + 1);
    }

    private int savingOrder(List<RouteClaim> onHost, RouteClaim claim) {
        int ofOwner = claim.claimant().rank().limited() ? 2 : 0;
        return ofOwner + (mayBeContested(onHost, claim) ? 0 : 1);
    }

    private boolean mayBeContested(List<RouteClaim> onHost, RouteClaim claim) {
        PortUsage port = ports.get(claim.listenPort());
        return onHost.size() > 1 || (port != null && port.hasRawClaims());
    }

    private AbsentClaims.Entry toAbsent(String host, RouteClaim claim) {
        PortUsage port = port(claim);
        Standing standing = Standing.WAITING;
        if (port.forwards(claim.kind(), host)) {
            boolean holderIsAbsent = absent.holdsAgainst(port, claim.kind()) || absent.holdsAgainst(host, claim);
            standing = holderIsAbsent ? Standing.STAND_IN : Standing.HOLDER;
        }
        return new AbsentClaims.Entry(host, claim, standing, false);
    }

    /**
     * Restores the order of the route claims that were saved before a restart. New claims are ordered after the
     * restored claims.
     */
    void restore(String text) {
        List<AbsentClaims.Entry> entries =
                text.lines().map(AbsentClaims.Entry::parse).toList();
        unshare();
        for (AbsentClaims.Entry entry : entries) {
            absent.add(entry);
            Claimant claimant = entry.claim().claimant();
            sequence = Math.max(sequence, Math.max(claimant.sequence(), claimant.promotedFrom()));
        }
    }

    /** Returns whether any claim restored from disk is still waiting for its application to return. */
    boolean hasRestored() {
        return absent.hasRestored();
    }

    void forgetRestored() {
        unshare();
        sequence++;
        for (AbsentClaims.Entry entry : absent.all()) {
            if (entry.restored()) {
                absent.remove(entry, entry.claim().paths());
            }
        }
    }

    /**
     * Records which of a backend's applications are defined in files, and so take priority over its containers.
     *
     * @param priority null if the backend does not have both kinds of application
     */
    void setFilePriority(String source, @Nullable FilePriority priority) {
        if (!Objects.equals(priority, filePriorities.get(source))) {
            unshare();
            sequence++;
            filePriorities.compute(source, (same, before) -> priority);
        }
    }

    /**
     * Returns whether the application named {@code file} takes priority over the application named {@code container}.
     * This requires that one backend defines both, in a file and in container labels respectively.
     *
     * @param rights identifies the tenant or operator that must own both applications
     */
    boolean prefersFile(String file, String container, Claims rights) {
        return filePriorities.values().stream()
                .anyMatch(priority -> rights.equals(priority.files().get(file))
                        && rights.equals(priority.containers().get(container)));
    }

    /**
     * If two applications of one backend claim the same path, prefers the one defined in a file to the one defined by
     * container labels.
     */
    void moveFilesForward() {
        if (shared) {
            return;
        }
        for (FilePriority priority : filePriorities.values()) {
            for (String host : priority.hosts()) {
                moveFilesForward(host, priority);
            }
        }
    }

    /**
     * A file and a container on the same backend may want one port for different protocols. This method gives such
     * ports to the application defined in the file.
     */
    void preferProtocolsOfFiles() {
        for (FilePriority priority : filePriorities.values()) {
            for (PortUsage port : ports.values()) {
                if (port.hasRawClaims()) {
                    port.preferFiles(priority, this::at, absent);
                }
            }
        }
    }

    /**
     * One owner may define the same route in both a configuration file and a container's labels. This method gives the
     * route from the file priority over the container's route.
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
     * Splits {@code paths} off from {@code claim} into a new claim with the priority of {@code position}. The remaining
     * paths keep their priority.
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
        // Decide who gets each port only after all hosts are updated. Otherwise, an application could lose its port
        // between removing one host and adding another.
        change.touched.forEach(PortUsage::settle);
        change.replaceAbsentPortHolders();
        change.touched.stream().filter(PortUsage::isEmpty).forEach(port -> ports.remove(port.port()));
    }

    /**
     * Applies one application's route changes, host by host. To save memory, hosts with identical routes share one
     * list, even after the change.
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
        private final Set<RouteClaim> newcomers = new LinkedHashSet<>();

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
            if (!closed) {
                recordDepartures(host, own, created);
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
            for (RouteClaim claim : created) {
                if (!claim.claimant().rank().remembered()) {
                    recordArrival(host, claim);
                }
            }
            for (RouteClaim claim : own) {
                touch(port(claim), host, next);
            }
            for (RouteClaim claim : created) {
                touch(port(claim), host, next);
            }
        }

        /**
         * Reserves a stopping application's routes on this host. Other applications may borrow the routes, but must
         * give them back when the owner returns.
         */
        private void recordDepartures(String host, List<RouteClaim> before, List<RouteClaim> after) {
            for (AbsentClaims.Entry entry : absent.at(host)) {
                RouteClaim former = entry.claim();
                if (!entry.restored() && former.claimant().application().equals(application)) {
                    List<String> dropped = former.paths();
                    for (RouteClaim claim : after) {
                        if (claim.remembers(former) || claim.resumes(former)) {
                            dropped = without(dropped, claim.paths());
                        }
                    }
                    absent.remove(entry, dropped);
                }
            }
            for (RouteClaim former : before) {
                List<String> lost = former.paths();
                for (RouteClaim claim : after) {
                    lost = claim.resumes(former) ? without(lost, claim.paths()) : lost;
                }
                for (RouteClaim claim : after) {
                    List<String> kept = claim.remembers(former) ? common(lost, claim.paths()) : List.of();
                    if (!kept.isEmpty() && (absent.hasRestored() || mayBeContested(ClaimTable.this.at(host), former))) {
                        absent.add(toAbsent(host, former.withPaths(kept)));
                    }
                }
            }
        }

        /**
         * We remember the routes of stopped applications, so that they can get them back after a restart. This method
         * ends such a reservation when its application returns, or when a new application is allowed to take the route.
         */
        private void recordArrival(String host, RouteClaim claim) {
            boolean isNew = claim.claimant().sequence() == sequence;
            if (isNew) {
                newcomers.add(claim);
            }
            for (AbsentClaims.Entry entry : absent.at(host)) {
                RouteClaim former = entry.claim();
                if (claim.resumes(former)) {
                    absent.remove(entry, claim.paths());
                    if (entry.heldPort()
                            || (entry.standing() == Standing.STAND_IN
                                    && port(claim).awaitsHolder(absent))) {
                        port(claim).giveBack(host, claim, ClaimTable.this.at(host));
                    }
                } else if (isNew && entry.yieldsTo(claim, now)) {
                    absent.remove(entry, former.kind() == claim.kind() ? claim.paths() : former.paths());
                }
            }
        }

        /**
         * Cancels a stopped application's port reservation once a new application uses the port for a conflicting
         * protocol. The new application must have at least the same priority.
         */
        void replaceAbsentPortHolders() {
            for (RouteClaim claim : newcomers) {
                PortUsage port = port(claim);
                if (port.suits(claim.kind()) && absent.holdsAgainst(port, claim.kind())) {
                    for (AbsentClaims.Entry entry : absent.all()) {
                        if (entry.yieldsTo(claim, now)
                                && port.excludes(claim.kind(), entry.claim().kind())) {
                            absent.remove(entry, entry.claim().paths());
                        }
                    }
                }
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
         * Builds the application's current route claims on a host, highest priority first. A route that the application
         * has claimed before keeps its original age, which matters because older claims win conflicts.
         *
         * @param own the application's previous claims on this host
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
                for (AbsentClaims.Entry entry : absent.at(host)) {
                    RouteClaim former = entry.claim();
                    if (entry.isOf(
                                    application,
                                    one.routes().port(),
                                    one.routes().kind())
                            && former.claimant().rank() == one.rank()
                            && (entry.restored() || former.claimant().rights().equals(one.rights()))) {
                        add(
                                created,
                                one.routes(),
                                former.claimant().withRights(one.rights()),
                                common(former.paths(), open));
                        open = without(open, former.paths());
                    }
                }
                add(created, one.routes(), new Claimant(one.rank(), sequence, application, one.rights()), open);
            }
            created.sort((one, other) -> one.claimant().compareTo(other.claimant()));
            return created;
        }

        /**
         * Adds a claim for {@code paths} to the list {@code created}. Claims with the same port, kind and claimant are
         * merged.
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
