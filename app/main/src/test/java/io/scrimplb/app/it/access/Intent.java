package io.scrimplb.app.it.access;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The oracle of {@link ProtectionIT}: what the operator has asked for. It shares no code with the product. Thread-safe.
 *
 * <p>Each site has one domain and one server, which may be published at {@code /}, at {@code /admin}, and without the
 * prefix at {@code /v1}. Each protection is a {@link Lock}, which lasts until the operator opens it.
 *
 * <p>A load balancer that has caught up before need not enforce a change that it has not received. It has certainly
 * received a lock once it has shown it to a stranger, has acknowledged it, or has seen calm times. From then on it has a
 * <em>duty</em> to enforce the lock. A new load balancer has all the duties of the one that invited it.
 */
final class Intent {
    /** A path prefix on the domain of a site. */
    record Route(String site, String prefix) {}

    record Url(String site, String path) {
        /** The path that the server receives if {@code /v1} is defined. */
        String forwarded() {
            return path.replaceFirst("^/v1", "");
        }

        @Override
        public String toString() {
            return site + ".test" + path;
        }
    }

    static final List<Url> URLS = Stream.of("a", "b")
            .flatMap(site -> Stream.of("/x", "/admin/x", "/ADMIN/x", "/v1/x", "/v1/admin/x")
                    .map(path -> new Url(site, path)))
            .toList();

    /** The route of the locks that apply to all applications. */
    static final Route EVERYWHERE = new Route("", "");

    /**
     * @param realm the name by which a stranger recognizes it
     * @param whole false if it protects only the server's {@code /admin}
     * @param sources where the operator has set it. Removing it in any of these places opens it
     */
    record Lock(String realm, Route route, boolean whole, Set<String> sources) {}

    /**
     * @param form {@code file}, {@code label}, {@code host}, {@code dotted} or {@code console}
     * @param source the file, container or document, with its machine
     */
    record Definition(Route route, String name, String form, String source, Optional<Lock> lock) {
        boolean isInConsole() {
            return form.equals("console");
        }
    }

    record Duty(String realm, Url url) {}

    private final Map<Route, Definition> definitions = new HashMap<>();
    private final List<Lock> locks = new ArrayList<>();

    /** The duties of each load balancer, and of each of their backups. */
    private final Map<String, Set<Duty>> duties = new HashMap<>();

    /** The URLs that a lock has stopped covering since the last calm. That change may still be on its way. */
    private final Set<Duty> released = new HashSet<>();

    private int realms;

    static String overrideOf(String application) {
        return "applications/" + application;
    }

    synchronized Optional<Definition> definition(Route route) {
        return Optional.ofNullable(definitions.get(route));
    }

    synchronized List<Definition> definitions() {
        return List.copyOf(definitions.values());
    }

    synchronized Lock newLock(Route route, boolean whole, String source) {
        return new Lock("lock-" + ++realms, route, whole, new HashSet<>(Set.of(source)));
    }

    /** Saves a definition, which replaces the protection that its source had given to the route. */
    synchronized void define(Definition next) {
        definitions.put(next.route(), next);
        next.lock().ifPresent(lock -> lock.sources().add(next.source()));
        open(lock -> lock.route().equals(next.route())
                && lock.sources().contains(next.source())
                && !next.lock().equals(Optional.of(lock)));
        next.lock().ifPresent(this::add);
        replaceLeftovers(next.route());
    }

    /** Deleting a definition opens nothing. */
    synchronized void delete(Route route) {
        definitions.remove(route);
        releaseDuties();
    }

    synchronized void add(Lock lock) {
        if (!locks.contains(lock)) {
            locks.add(lock);
            replaceLeftovers(lock.route());
        }
    }

    /** A password for a whole route takes the place of the locks that earlier definitions have left behind. */
    private void replaceLeftovers(Route route) {
        if (locks.stream().anyMatch(lock -> lock.route().equals(route) && lock.whole() && isDefined(lock))) {
            reopen(route);
        }
    }

    synchronized boolean hasLockFrom(String source) {
        return locks.stream().anyMatch(lock -> lock.sources().contains(source));
    }

    synchronized void openLocksFrom(String source) {
        open(lock -> lock.sources().contains(source));
    }

    /** Opens the locks that earlier definitions have left behind. */
    synchronized void reopen(Route route) {
        open(lock -> lock.route().equals(route) && !isDefined(lock));
    }

    private void open(Predicate<Lock> opened) {
        locks.removeAll(locks.stream().filter(opened).toList());
        releaseDuties();
    }

    private void releaseDuties() {
        for (Lock lock : locks) {
            URLS.stream().filter(url -> !covers(lock, url)).forEach(url -> released.add(new Duty(lock.realm(), url)));
        }
        duties.values().forEach(all -> all.removeIf(duty -> !holds(duty)));
    }

    private boolean holds(Duty duty) {
        return locks.stream().anyMatch(lock -> lock.realm().equals(duty.realm()) && covers(lock, duty.url()));
    }

    /** Returns false for a lock that a deleted or renamed definition has left behind. */
    private boolean isDefined(Lock lock) {
        Definition definition = definitions.get(lock.route());
        return lock.route().equals(EVERYWHERE)
                || (definition != null
                        && (definition.lock().equals(Optional.of(lock))
                                || lock.sources().contains(overrideOf(definition.name()))));
    }

    private boolean covers(Lock lock, Url url) {
        if (lock.route().equals(EVERYWHERE)) {
            return true;
        }
        Optional<Route> entrance = routeOf(url.site(), url.path());
        boolean stripped =
                entrance.filter(route -> route.prefix().equals("/v1")).isPresent();
        String forwarded = (stripped ? url.forwarded() : url.path()).toLowerCase(Locale.ROOT);
        if (!lock.route().site().equals(url.site()) || !(lock.whole() || forwarded.startsWith("/admin/"))) {
            return false;
        }
        return entrance.equals(Optional.of(lock.route()))
                || (routeOf(url.site(), forwarded).equals(Optional.of(lock.route()))
                        && entrance.filter(other -> isKnownAsOneServer(other, lock.route()))
                                .isPresent());
    }

    /**
     * An accepted exception: nothing tells a load balancer that an address from the console and an application of
     * another machine are one server, because it may reach that machine only through a tunnel.
     */
    private boolean isKnownAsOneServer(Route first, Route second) {
        return Stream.of(first, second)
                        .flatMap(route -> definition(route).stream())
                        .map(Definition::isInConsole)
                        .distinct()
                        .count()
                < 2;
    }

    /**
     * Returns whether a request did not reach the server's locked {@code /admin}, because the load balancer does not know
     * the definition of {@code /v1} and has kept that prefix.
     */
    synchronized boolean missesLock(Duty duty, String receivedPath) {
        return receivedPath.startsWith("/v1/")
                && locks.stream()
                        .filter(lock -> lock.realm().equals(duty.realm()))
                        .anyMatch(lock -> lock.route().prefix().equals("/admin")
                                || (lock.route().prefix().equals("/") && !lock.whole()));
    }

    /** Returns the longest route that is defined or locked. */
    private Optional<Route> routeOf(String site, String path) {
        return Stream.concat(definitions.keySet().stream(), locks.stream().map(Lock::route))
                .filter(route -> route.site().equals(site) && path.startsWith(route.prefix()))
                .max(Comparator.comparing(route -> route.prefix().length()));
    }

    // ---- Duties

    private Set<Duty> dutiesOf(String holder) {
        return duties.computeIfAbsent(holder, none -> new HashSet<>());
    }

    /** Records that a load balancer has shown or acknowledged a lock. */
    synchronized void enforced(String balancer, Duty duty) {
        if (holds(duty) && !released.contains(duty)) {
            dutiesOf(balancer).add(duty);
        }
    }

    /** Returns the URLs that a lock's own route receives. */
    synchronized List<Url> urlsOf(Route route) {
        return URLS.stream()
                .filter(url -> routeOf(url.site(), url.path()).equals(Optional.of(route)))
                .toList();
    }

    synchronized void copyDuties(String from, String to) {
        duties.put(to, new HashSet<>(dutiesOf(from)));
    }

    synchronized List<Duty> duties(String balancer, Url url) {
        return dutiesOf(balancer).stream()
                .filter(duty -> duty.url().equals(url))
                .toList();
    }

    /** Returns whether all load balancers must protect a URL once things are calm. */
    synchronized boolean isProtected(Url url, List<String> balancers) {
        return locks.stream().anyMatch(lock -> isDefined(lock) && covers(lock, url))
                || balancers.stream()
                        .anyMatch(balancer -> !duties(balancer, url).isEmpty());
    }

    /** Records that all changes have reached all load balancers. */
    synchronized void calmed(List<String> balancers) {
        released.clear();
        balancers.forEach(from -> balancers.forEach(to -> dutiesOf(to).addAll(List.copyOf(dutiesOf(from)))));
    }
}
