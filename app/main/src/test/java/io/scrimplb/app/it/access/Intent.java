package io.scrimplb.app.it.access;

import io.scrimplb.app.it.access.Route.Url;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The oracle of {@link ProtectionIT}: what the operator has asked for. It follows from SECURITY.md and the routing rules,
 * and shares no code with the product. Thread-safe.
 *
 * <p><b>What must stay closed.</b> Each protection is a {@link Lock}, which lasts until the operator opens it. A load
 * balancer that has caught up before need not enforce a change that it has not received. It has certainly received a lock
 * once it has shown it to a stranger, has acknowledged it, or has seen calm times. From then on it has a {@link Duty} to
 * enforce the lock. A new load balancer has all the duties of the one that invited it.
 *
 * <p><b>What must answer.</b> Each lock also leaves a {@link Trace}, because a load balancer may have seen it. A route may
 * be closed only while it has a trace that the operator has neither kept, replaced, nor removed where it was set.
 *
 * <p>Between the two, the outcome depends on what a load balancer happened to see, and both answers are right.
 */
final class Intent {
    // The settings that are not about one application.
    static final String FILE_DEFAULTS = "filters";
    static final String CONSTRAINT = "constraint";
    static final String SHARED_DEFAULTS = "defaults/applications";

    /** @param whole false if it protects only {@link Route#adminPath} */
    record Lock(Key key, Route route, boolean whole) {}

    /**
     * @param form {@code label}; {@code public} for labels with that of the constraint; {@code console}; or a file that
     *     names a container ({@code file}) or a host ({@code host}, {@code dotted})
     * @param revision identifies this content. It is sent in a header of each response
     */
    record Definition(Route route, String name, String form, String machine, Optional<Lock> lock, int revision) {
        boolean isInConsole() {
            return form.equals("console");
        }

        boolean isInLabels() {
            return form.equals("label") || form.equals("public");
        }

        boolean isInFile() {
            return !isInConsole() && !isInLabels();
        }

        /** Returns the document, or the file or container with its machine. */
        String source() {
            return isInConsole() ? "static-backends/" + name : machine + " " + (isInLabels() ? route.site() : name);
        }

        String override() {
            return "applications/" + name;
        }

        boolean isEditOf(Definition other) {
            return name.equals(other.name) && source().equals(other.source());
        }
    }

    /** Why a definition is not in force, although the operator has not deleted it. */
    enum Defect {
        MISSING,
        INVALID
    }

    record Duty(Key key, Url url) {}

    /** @param definition with which the lock may have been served */
    private record Trace(Lock lock, Definition definition) {}

    private final Map<Route, Definition> definitions = new LinkedHashMap<>();
    private final Map<Route, Defect> defects = new HashMap<>();
    private final Set<Url> urls = new LinkedHashSet<>();

    /** The locks of overrides, defaults and the constraint, by their source. */
    private final Map<String, Lock> settings = new HashMap<>();

    /** The settings that an accident has taken from a load balancer. */
    private final Set<String> lost = new HashSet<>();

    /** Each lock with the sources in which it has been set. Removing it in any of them opens it. */
    private final Map<Lock, Set<String>> locks = new LinkedHashMap<>();

    /** The locks with which each route was last seen to be served. */
    private final Map<Route, List<Lock>> served = new HashMap<>();

    /** The duties of each load balancer, and of each of their backups. */
    private final Map<String, Set<Duty>> duties = new HashMap<>();

    /** The duties that have not held at some time since the last calm. That change may still be on its way. */
    private final Set<Duty> released = new HashSet<>();

    /** The routes that have been added since the last calm. */
    private final Set<Route> newRoutes = new HashSet<>();

    private final Set<Trace> traces = new HashSet<>();

    /** The traces that the latest recovery has set out to remove. */
    private List<Trace> recovered = List.of();

    /** Whether a disk or an edit has been lost, after which any route may be closed until the operator recovers. */
    private boolean inDoubt;

    /** The sites that may have lost protection at some time. That of {@link Route#EVERYWHERE} stands for all. */
    private final Set<String> weakened = new HashSet<>();

    private int lastKey = 1;

    synchronized Optional<Definition> definition(Route route) {
        return Optional.ofNullable(definitions.get(route));
    }

    synchronized List<Definition> definitions() {
        return List.copyOf(definitions.values());
    }

    synchronized boolean has(Route route, Defect defect) {
        return defects.get(route) == defect;
    }

    synchronized boolean isInForce(Route route) {
        return definitions.containsKey(route) && !defects.containsKey(route);
    }

    /** Returns the URLs of all routes that have ever been defined. */
    synchronized List<Url> urls() {
        return List.copyOf(urls);
    }

    /** @param kind {@code whole} or {@code path} for a password; {@code list}, or {@code paths} for a list with {@code protected-paths} */
    synchronized Lock newLock(Route route, String kind) {
        return new Lock(new Key(++lastKey, kind.matches("whole|path")), route, !kind.startsWith("path"));
    }

    // ---- What the operator does

    /** Saves a definition, which replaces the protection that its source had given to the route. */
    synchronized void define(Definition next) {
        Route route = next.route();
        urls.addAll(route.urls());
        if (definitions.put(route, next) == null) {
            newRoutes.add(route);
        }
        defects.remove(route);
        open(lock -> lock.route().equals(route)
                && isFrom(lock, next.source())
                && !next.lock().equals(Optional.of(lock)));
        if (next.form().equals("public")) {
            Predicate<Lock> exempted = lock -> lock.route().equals(route) && isFrom(lock, CONSTRAINT);
            traces.removeIf(trace -> exempted.test(trace.lock()) && next.isEditOf(trace.definition()));
            open(exempted);
        }
        applyLocks(route);
    }

    /** Deleting a definition opens nothing. */
    synchronized void delete(Route route) {
        definitions.remove(route);
        defects.remove(route);
        releaseDuties();
    }

    synchronized Optional<Lock> setting(String source) {
        return Optional.ofNullable(settings.get(source));
    }

    synchronized Optional<Lock> presentSetting(String source) {
        return setting(source).filter(lock -> !lost.contains(source));
    }

    synchronized void set(String source, Lock lock) {
        settings.put(source, lock);
        lost.remove(source);
        if (source.equals(FILE_DEFAULTS) || source.equals(SHARED_DEFAULTS)) {
            locks.put(lock, Set.of(source));
            openLeftovers(Route.EVERYWHERE);
        }
        definitions.keySet().forEach(this::applyLocks);
    }

    /** Removes a setting. That opens its locks, except that containers stay closed without their constraint. */
    synchronized void unset(String source) {
        Lock removed = settings.remove(source);
        lost.remove(source);
        if (source.equals(CONSTRAINT)) {
            releaseSelfProtected();
        } else {
            traces.removeIf(trace -> trace.lock().equals(removed));
            open(lock -> isFrom(lock, source));
        }
    }

    /** Without the constraint, a container that protects its whole route itself is served with only that protection. */
    private void releaseSelfProtected() {
        open(lock -> isFrom(lock, CONSTRAINT)
                && !isDefined(lock)
                && definition(lock.route())
                        .flatMap(Definition::lock)
                        .filter(Lock::whole)
                        .isPresent());
    }

    /** Opens the locks that earlier definitions have left behind, and perhaps one that the load balancer cannot see now. */
    synchronized void reopen(Route route) {
        openLeftovers(route);
        releaseDuties(duty -> locksOn(route).anyMatch(lock -> lock.key().equals(duty.key()))
                && (route.equals(Route.EVERYWHERE)
                        || route.site().equals(duty.url().site())));
    }

    /** Records that the operator is taking every way out that the status offers, after which nothing may be closed. */
    synchronized void recover() {
        recovered = List.copyOf(traces);
        traces.clear();
        inDoubt = false;
        Route.ALL.forEach(this::openLeftovers);
        definitions.keySet().forEach(this::applyLocks);
    }

    /**
     * Ends a recovery. A deleted container keeps its place for a while. Its route closes only afterwards, so the status
     * has not offered a way out yet.
     *
     * @param listed the names of the applications in the status
     */
    synchronized void recovered(Set<String> listed) {
        recovered.stream()
                .filter(trace -> !definitions.containsKey(trace.lock().route())
                        && listed.contains(trace.definition().name()))
                .forEach(traces::add);
    }

    // ---- Accidents, none of which opens a lock

    synchronized void setDefect(Route route, Defect defect) {
        defects.put(route, defect);
    }

    /** Records that an older, open content of a definition has come back. */
    synchronized void revert(Definition older) {
        definitions.put(older.route(), older);
    }

    synchronized void lose(String source) {
        if (settings.containsKey(source)) {
            lost.add(source);
            releaseSelfProtected();
        }
    }

    synchronized List<String> lostSettings() {
        return List.copyOf(lost);
    }

    synchronized void doubt() {
        inDoubt = true;
        weakened.add(Route.EVERYWHERE.site());
        served.clear();
    }

    // ---- Locks

    private boolean isFrom(Lock lock, String source) {
        return locks.getOrDefault(lock, Set.of()).contains(source);
    }

    private Stream<Lock> locksOn(Route route) {
        return locks.keySet().stream().filter(lock -> lock.route().equals(route));
    }

    /** Returns the locks that present sources put on a route, each with its source. */
    private Map<Lock, String> definedLocks(Route route) {
        Map<Lock, String> defined = new HashMap<>();
        List<String> sources = new ArrayList<>();
        if (route.equals(Route.EVERYWHERE)) {
            sources.addAll(List.of(FILE_DEFAULTS, SHARED_DEFAULTS));
        } else if (isInForce(route)) {
            Definition definition = definitions.get(route);
            definition.lock().ifPresent(lock -> defined.put(lock, definition.source()));
            sources.add(definition.override());
            if (definition.form().equals("label") && definition.machine().equals("lb1")) {
                sources.add(CONSTRAINT);
            }
        }
        sources.forEach(source ->
                presentSetting(source).ifPresent(lock -> defined.put(new Lock(lock.key(), route, true), source)));
        return defined;
    }

    private boolean isDefined(Lock lock) {
        return definedLocks(lock.route()).containsKey(lock);
    }

    /** New protection for a whole route takes the place of the locks that earlier definitions have left behind. */
    private void applyLocks(Route route) {
        Map<Lock, String> defined = definedLocks(route);
        defined.forEach((lock, source) -> {
            locks.computeIfAbsent(lock, added -> new HashSet<>()).add(source);
            traces.add(new Trace(lock, definitions.get(route)));
        });
        List<Lock> known = served.getOrDefault(route, List.of());
        if (defined.keySet().stream().anyMatch(Lock::whole)) {
            boolean isNew = !known.containsAll(defined.keySet());
            open(lock -> lock.route().equals(route)
                    && !isDefined(lock)
                    && (isNew || !known.contains(lock) || isFrom(lock, CONSTRAINT)));
        }
    }

    private void openLeftovers(Route route) {
        open(lock -> lock.route().equals(route) && !isDefined(lock));
    }

    private void open(Predicate<Lock> opened) {
        List<Key> before = keys();
        locks.keySet().stream()
                .filter(opened)
                .forEach(lock -> weakened.add(lock.route().site()));
        locks.keySet().removeAll(locks.keySet().stream().filter(opened).toList());
        releaseDuties(before, duty -> !holds(duty));
    }

    synchronized boolean mayHaveLostProtection(String site) {
        return weakened.contains(site) || weakened.contains(Route.EVERYWHERE.site());
    }

    private List<Key> keys() {
        return locks.keySet().stream().map(Lock::key).distinct().toList();
    }

    /** Returns the keys without which a URL must not be served. */
    synchronized List<Key> keysFor(Url url) {
        return locks.keySet().stream()
                .filter(lock -> covers(lock, url, forwarded(url)))
                .map(Lock::key)
                .distinct()
                .toList();
    }

    private Url forwarded(Url url) {
        return url.path().startsWith("/v1/")
                        && entranceOf(url).filter(Route::stripsPrefix).isPresent()
                ? url.stripped()
                : url;
    }

    /** @param received the URL that reaches the server */
    private boolean covers(Lock lock, Url url, Url received) {
        Route route = lock.route();
        if (!route.site().equals(url.site())) {
            return route.equals(Route.EVERYWHERE);
        }
        Predicate<Url> isLocked = any -> lock.whole() || any.page().path().startsWith(route.adminPath());
        Optional<Route> entrance = entranceOf(url);
        if (entrance.equals(Optional.of(route))) {
            return isLocked.test(url);
        }
        return isLocked.test(received)
                && entranceOf(received.page()).equals(Optional.of(route))
                && entrance.filter(other -> url.equals(received) || isKnownAsOneServer(other, route))
                        .isPresent();
    }

    /**
     * An accepted exception: nothing tells a load balancer that an address from the console and an application of
     * another machine are one server, because it may reach that machine only through a tunnel. That matters only after
     * a rewrite.
     */
    private boolean isKnownAsOneServer(Route first, Route second) {
        return Stream.of(first, second)
                        .flatMap(route -> definition(route).stream())
                        .map(Definition::isInConsole)
                        .distinct()
                        .count()
                < 2;
    }

    /** Returns the most specific route that is defined or locked. */
    private Optional<Route> entranceOf(Url url) {
        return mostSpecific(
                Stream.concat(
                        definitions.keySet().stream(), locks.keySet().stream().map(Lock::route)),
                url);
    }

    private static Optional<Route> mostSpecific(Stream<Route> routes, Url url) {
        return routes.filter(route -> route.matches(url)).max(Comparator.comparing(Route::precedence));
    }

    // ---- What must stay closed

    private Set<Duty> dutiesOf(String holder) {
        return duties.computeIfAbsent(holder, none -> new HashSet<>());
    }

    private Stream<Lock> locksBehind(Duty duty, Url received) {
        return locks.keySet().stream()
                .filter(lock -> lock.key().equals(duty.key()) && covers(lock, duty.url(), received));
    }

    /** A new open route to a server is no leak. It has the locks of other routes only once it was served with them. */
    private boolean holds(Duty duty) {
        Optional<Route> added = entranceOf(duty.url()).filter(newRoutes::contains);
        return locksBehind(duty, forwarded(duty.url()))
                .map(Lock::route)
                .anyMatch(route -> added.isEmpty() || route.equals(added.get()) || route.equals(Route.EVERYWHERE));
    }

    private void releaseDuties() {
        releaseDuties(duty -> !holds(duty));
    }

    /** Ends duties until the next calm. */
    synchronized void releaseDuties(Predicate<Duty> ended) {
        releaseDuties(keys(), ended);
    }

    private void releaseDuties(List<Key> keys, Predicate<Duty> ended) {
        keys.stream()
                .flatMap(key -> urls.stream().map(url -> new Duty(key, url)))
                .filter(duty -> !released.contains(duty) && ended.test(duty))
                .forEach(released::add);
        duties.values().forEach(all -> all.removeIf(released::contains));
    }

    /** Records that a load balancer has shown or acknowledged a lock. */
    synchronized void enforced(String balancer, Duty duty) {
        if (!has(balancer, duty) && !released.contains(duty) && holds(duty)) {
            dutiesOf(balancer).add(duty);
        }
    }

    synchronized boolean has(String balancer, Duty duty) {
        return dutiesOf(balancer).contains(duty);
    }

    synchronized void copyDuties(String from, String to) {
        duties.put(to, new HashSet<>(dutiesOf(from)));
    }

    /**
     * Returns whether all load balancers must keep a request from the server once things are calm.
     *
     * @param received the URL that reached the server. It still has the prefix {@code /v1} if that route was not known
     */
    synchronized boolean isProtected(Duty duty, Url received) {
        return locksBehind(duty, received).anyMatch(lock -> isDefined(lock) || has("lb1", duty) || has("lb2", duty));
    }

    /**
     * Returns whether a rewritten URL is protected only by another route that names the same server by a host name. Until that
     * name has been looked up again, nothing says that a container's new address is that server.
     */
    synchronized boolean dependsOnLookup(Duty duty) {
        Url received = forwarded(duty.url());
        return !received.equals(duty.url())
                && locksBehind(duty, received)
                        .map(Lock::route)
                        .allMatch(route -> isInForce(route)
                                && !entranceOf(duty.url()).equals(Optional.of(route))
                                && Set.of("host", "dotted", "console")
                                        .contains(definitions.get(route).form()));
    }

    /** Records that all changes have reached all load balancers. */
    synchronized void calmed(List<String> balancers) {
        released.clear();
        newRoutes.clear();
        balancers.forEach(from -> balancers.forEach(to -> dutiesOf(to).addAll(List.copyOf(dutiesOf(from)))));
    }

    // ---- What must answer

    /** Returns the definition that gets a URL unless a route is closed. */
    synchronized Optional<Definition> definitionFor(Url url) {
        return mostSpecific(definitions.keySet().stream(), url).map(definitions::get);
    }

    /** Returns whether a load balancer has a reason to refuse a URL of this definition to its rightful user. */
    synchronized boolean mayRefuse(String balancer, Url url, Definition definition) {
        Route own = definition.route();
        boolean lacksDefaults =
                lost.contains(FILE_DEFAULTS) || (settings.containsKey(FILE_DEFAULTS) && balancer.equals("lb2"));
        return inDoubt
                || lacksDefaults
                || Route.ALL.stream()
                        .filter(route -> (route.matches(url) && route.precedence() >= own.precedence())
                                || (own.stripsPrefix() && route.matches(url.stripped())))
                        .anyMatch(this::mayBeClosed);
    }

    private boolean mayBeClosed(Route route) {
        return defects.containsKey(route)
                || traces.stream().anyMatch(trace -> trace.lock().route().equals(route) && !isSettled(trace));
    }

    private boolean isSettled(Trace trace) {
        Lock lock = trace.lock();
        Definition present = definitions.get(lock.route());
        if (present == null) {
            return false;
        }
        boolean edited = trace.definition().lock().equals(Optional.of(lock)) && present.isEditOf(trace.definition());
        boolean replaced = present.lock()
                .filter(own -> own.whole()
                        && traces.stream()
                                .filter(other -> other.lock().equals(own))
                                .allMatch(other -> other.definition().revision()
                                        > trace.definition().revision()))
                .isPresent();
        return isDefined(lock) || edited || replaced;
    }

    /** Returns whether the operator has asked for no protection that could apply to the home of a route. */
    synchronized boolean isPublic(Url home) {
        return locks.keySet().stream()
                .filter(lock -> lock.whole() || home.path().contains("/admin/"))
                .noneMatch(lock ->
                        lock.route().equals(Route.EVERYWHERE) || lock.route().matches(home));
    }

    /** Records that all load balancers serve a route as it is defined, so that no earlier lock may close it again. */
    synchronized void answered(Route route) {
        traces.removeIf(trace -> trace.lock().route().equals(route));
        served.put(route, List.copyOf(definedLocks(route).keySet()));
        served.get(route).forEach(lock -> traces.add(new Trace(lock, definitions.get(route))));
    }
}
