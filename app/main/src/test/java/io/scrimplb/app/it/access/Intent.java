package io.scrimplb.app.it.access;

import io.scrimplb.app.it.access.Lock.Layer;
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
 * <p><b>What must stay closed.</b> Each protection is a {@link Lock}, which also covers what lies below its route. It
 * lasts until the operator replaces it with one of its kind, or ends it by saying so. A load balancer that has caught up
 * before need not enforce a change that it has not received. It has certainly received a lock once it has shown it to a
 * stranger, has acknowledged it, or has seen calm times. From then on it has a {@link Duty} to enforce the lock. A new
 * load balancer has all the duties of the one that invited it.
 *
 * <p><b>What must answer.</b> Each lock also leaves a {@link Trace}, because a load balancer may have seen it. A URL may
 * be closed only while a trace covers it that the operator has neither kept, replaced nor ended.
 *
 * <p>Between the two, the outcome depends on what a load balancer happened to see, and both answers are right.
 */
final class Intent {
    // The settings that are not about one application.
    static final String FILE_DEFAULTS = "filters of lb1";
    static final String PEER_DEFAULTS = "filters of lb2";
    static final String CONSTRAINT = "constraint";
    static final String SHARED_DEFAULTS = "defaults/applications";
    static final List<String> DEFAULTS = List.of(FILE_DEFAULTS, PEER_DEFAULTS, SHARED_DEFAULTS);

    /**
     * @param form {@code label}; {@code exempt} for labels with that of the constraint; {@code console}; or a file that
     *     names a container ({@code file}) or a host ({@code host}, {@code dotted})
     * @param saysPublic whether it has {@code public: true}
     * @param revision identifies this content. It is sent in a header of each response
     */
    record Definition(
            Route route,
            String name,
            String form,
            String machine,
            Optional<Lock> lock,
            boolean saysPublic,
            int revision) {
        boolean isInConsole() {
            return form.equals("console");
        }

        boolean isInLabels() {
            return form.equals("label") || form.equals("exempt");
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

        Definition withoutLock(boolean saysPublic) {
            return new Definition(route, name, form, machine, Optional.empty(), saysPublic, revision);
        }
    }

    /** Why a definition is not in force, although the operator has not deleted it. */
    enum Defect {
        MISSING,
        INVALID
    }

    record Duty(Key key, Url url) {}

    /**
     * @param name the application with which the lock may have been served
     * @param beside all locks that the route had then
     * @param besidePublic whether a definition of the route may have said {@code public} then
     */
    private record Trace(Lock lock, String name, List<Lock> beside, boolean besidePublic) {}

    private final Map<Route, Definition> definitions = new LinkedHashMap<>();
    private final Map<Route, Defect> defects = new HashMap<>();
    private final Set<Url> urls = new LinkedHashSet<>();

    /** The locks of overrides, defaults and the constraint, by their source. */
    private final Map<String, Lock> settings = new HashMap<>();

    /** The settings that an accident or an omission has taken from a load balancer. */
    private final Set<String> lost = new HashSet<>();

    /** The locks that the operator has neither replaced nor ended, whether or not they are still written anywhere. */
    private final Set<Lock> locks = new LinkedHashSet<>();

    /** The locks that have been there without {@code public}. For the others, that key may just have been forgotten. */
    private final Set<Lock> endedByPublic = new HashSet<>();

    /** The locks with which each route was last seen to be served, unless the operator has ended them. */
    private final Map<Route, List<Lock>> served = new HashMap<>();

    /** The load balancers that need not enforce the filters of the other one's file. */
    private final Set<String> excused = new HashSet<>();

    /** The sites whose guards have been destroyed on a disk. */
    private final Set<String> unguarded = new HashSet<>();

    /** The duties of each load balancer, and of each of their backups. */
    private final Map<String, Set<Duty>> duties = new HashMap<>();

    /** The duties that have not held at some time since the last calm. That change may still be on its way. */
    private final Set<Duty> released = new HashSet<>();

    /** The routes that have been added since the last calm, or may have ceased to inherit. */
    private final Set<Route> newRoutes = new HashSet<>();

    private final Set<Trace> traces = new HashSet<>();

    /** The routes for which a load balancer may still know a definition that says {@code public}. */
    private final Set<Route> oncePublic = new HashSet<>();

    /** The load balancers at which the operator has given up the other one's present filters. */
    private final Set<String> independent = new HashSet<>();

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

    private boolean saysPublic(Route route) {
        return definition(route).filter(Definition::saysPublic).isPresent();
    }

    /** Returns the URLs of all routes that have ever been defined. */
    synchronized List<Url> urls() {
        return List.copyOf(urls);
    }

    /** @param kind {@code whole} or {@code path} for a password; {@code list}, or {@code paths} for a list with {@code protected-paths} */
    synchronized Lock newLock(Route route, String kind, Layer layer) {
        return new Lock(new Key(++lastKey, kind.matches("whole|path")), route, !kind.startsWith("path"), layer);
    }

    // ---- What the operator does

    /** Saves a definition. What it merely omits stays locked. */
    synchronized void define(Definition next) {
        Route route = next.route();
        urls.addAll(route.urls());
        if (definitions.put(route, next) == null
                || next.saysPublic()
                || !definedLocks(route).isEmpty()) {
            newRoutes.add(route);
        }
        defects.remove(route);
        if (next.saysPublic()) {
            oncePublic.add(route);
            endLeftovers(route, lock -> endedByPublic.contains(lock) && lock.layer() != Layer.CONSOLE);
        }
        if (next.form().equals("exempt")) {
            endLeftovers(route, lock -> lock.layer() == Layer.CONSTRAINT);
        }
        applyLocks(route);
        noteNeighbours(route);
    }

    /** Deleting a definition ends nothing. */
    synchronized void delete(Route route) {
        definitions.remove(route);
        defects.remove(route);
        releaseDuties(duty -> !holds(duty));
        noteNeighbours(route);
    }

    /** A route may come between a lock and what had inherited it. */
    private void noteNeighbours(Route route) {
        if (locks.stream()
                .map(Lock::route)
                .anyMatch(other -> other.site().equals(route.site()) && !other.equals(route))) {
            weakened.add(route.site());
        }
    }

    /** Removes that very protection with a command or in the console, which ends it and no other. */
    synchronized void end(Key key) {
        traces.removeIf(trace -> trace.lock().key().equals(key));
        end(lock -> lock.key().equals(key));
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
        if (DEFAULTS.contains(source)) {
            independent.clear();
            if (haveFilesOneKind()) {
                excused.addAll(List.of("lb1", "lb2"));
            }
            applyLocks(Route.EVERYWHERE);
        }
        definitions.keySet().forEach(this::applyLocks);
    }

    /** Removes a setting and says so. That ends its locks, except that containers stay closed without their constraint. */
    synchronized void unset(String source) {
        Lock removed = settings.remove(source);
        lost.remove(source);
        if (removed != null && !source.equals(CONSTRAINT)) {
            end(removed.key());
        }
        definitions.keySet().forEach(this::applyLocks);
    }

    /** Ends the locks that are no longer written anywhere, and perhaps one that the load balancer cannot see now. */
    synchronized void reopen(Route route) {
        // The URL of a route may also be that of a path which the route above has closed.
        end(lock -> !isDefined(lock) && isAt(lock, route));
        releaseDuties(duty -> route.site().equals(duty.url().site())
                && locks.stream().anyMatch(lock -> lock.key().equals(duty.key()) && isAt(lock, route)));
    }

    private static boolean isAt(Lock lock, Route route) {
        return lock.route().equals(route)
                || (!lock.whole()
                        && lock.route().site().equals(route.site())
                        && lock.route().adminPath().equals(route.prefix()));
    }

    /** Records that a load balancer which knew everything has reopened a route. */
    synchronized void reopened(Route route) {
        traces.removeIf(trace -> trace.lock().route().equals(route));
        applyLocks(route);
    }

    /** Gives up lost filters for all applications, and at one load balancer those of the other one's file. */
    synchronized void reopenDefaults(String balancer) {
        if (lost.contains(fileOf(balancer))) {
            unset(fileOf(balancer));
        }
        endLeftovers(
                Route.EVERYWHERE, lock -> !setting(fileOf(peerOf(balancer))).equals(Optional.of(lock)));
        if (settings.containsKey(fileOf(peerOf(balancer)))) {
            excused.add(balancer);
        }
    }

    /** Records that a load balancer which knew the other one's filters has given them up. */
    synchronized void reopenedDefaults(String balancer) {
        independent.add(balancer);
    }

    /** Records that the operator is taking every way out that the status offers, after which nothing may be closed. */
    synchronized void recover() {
        recovered = List.copyOf(traces);
        traces.clear();
        inDoubt = false;
        end(lock -> !isDefined(lock));
        definitions.keySet().forEach(this::applyLocks);
    }

    /**
     * Ends a recovery. A deleted container keeps its place for a while. Its route closes only afterwards, so the status
     * has not offered a way out yet.
     *
     * @param listed the names of the applications in the status
     */
    synchronized void recovered(Set<String> listed) {
        unguarded.clear();
        recovered.stream()
                .filter(trace -> !definitions.containsKey(trace.lock().route()) && listed.contains(trace.name()))
                .forEach(traces::add);
    }

    // ---- Accidents, none of which ends a lock

    synchronized void setDefect(Route route, Defect defect) {
        defects.put(route, defect);
    }

    /** Records that an older content of a definition has come back with its old time, so that it ends nothing. */
    synchronized void revert(Definition older) {
        definitions.put(older.route(), older);
        if (older.saysPublic()) {
            oncePublic.add(older.route());
        }
        newRoutes.add(older.route());
        releaseDuties(duty -> !holds(duty));
    }

    synchronized void lose(String source) {
        if (settings.containsKey(source)) {
            lost.add(source);
            applyLocks(Route.EVERYWHERE);
            definitions.keySet().forEach(this::applyLocks);
        }
    }

    synchronized List<String> lostSettings() {
        return List.copyOf(lost);
    }

    /** Without a site's guards, an application that protects all its requests is served with just that protection. */
    synchronized void loseGuards(String site) {
        doubt();
        unguarded.add(site);
        definitions.keySet().forEach(this::applyLocks);
    }

    synchronized void doubt() {
        inDoubt = true;
        weakened.add(Route.EVERYWHERE.site());
        served.clear();
        independent.clear();
    }

    // ---- Locks

    static String peerOf(String balancer) {
        return balancer.equals("lb1") ? "lb2" : "lb1";
    }

    static String fileOf(String balancer) {
        return balancer.equals("lb1") ? FILE_DEFAULTS : PEER_DEFAULTS;
    }

    private boolean haveFilesOneKind() {
        return setting(FILE_DEFAULTS)
                .flatMap(first -> setting(PEER_DEFAULTS).filter(first::hasKindOf))
                .isPresent();
    }

    /** Returns the locks that present sources put on a route. */
    private List<Lock> definedLocks(Route route) {
        List<Lock> defined = new ArrayList<>();
        List<String> sources = new ArrayList<>();
        if (route.equals(Route.EVERYWHERE)) {
            sources.addAll(DEFAULTS);
        } else if (isInForce(route)) {
            Definition definition = definitions.get(route);
            definition.lock().ifPresent(defined::add);
            sources.add(definition.override());
            if (definition.form().equals("label") && definition.machine().equals("lb1")) {
                sources.add(CONSTRAINT);
            }
        }
        sources.forEach(source ->
                presentSetting(source).ifPresent(lock -> defined.add(new Lock(lock.key(), route, true, lock.layer()))));
        return defined;
    }

    private boolean isDefined(Lock lock) {
        return definedLocks(lock.route()).contains(lock);
    }

    /** Records the locks of a route, and drops those whose place they take. */
    private void applyLocks(Route route) {
        List<Lock> defined = definedLocks(route);
        locks.addAll(defined);
        if (definitions.containsKey(route)) {
            String name = definitions.get(route).name();
            defined.forEach(lock -> traces.add(new Trace(lock, name, defined, oncePublic.contains(route))));
            if (!saysPublic(route)) {
                endedByPublic.addAll(defined);
            }
        }
        // The other load balancer may have brought back a document that one has lost.
        List<Lock> returning = locksOn(route)
                .filter(lock -> inDoubt && lock.layer() == Layer.CONSOLE)
                .toList();
        drop(old -> !isDefined(old)
                && Stream.concat(defined.stream(), returning.stream().filter(lock -> lock.isNewerThan(old)))
                        .anyMatch(lock -> mayReplace(lock, old)));
    }

    private boolean mayReplace(Lock lock, Lock old) {
        Route route = lock.route();
        if (unguarded.contains(route.site()) && lock.leavesNothingOut()) {
            return old.route().site().equals(route.site());
        }
        if (!lock.hasKindOf(old)) {
            return false;
        }
        if (!old.route().equals(route)) {
            // A path that nobody defines passes to a rule that names it.
            return !isInForce(old.route()) && isAt(lock, old.route());
        }
        List<Lock> known = served.getOrDefault(route, List.of());
        return (lock.leavesNothingOut() || !old.whole())
                && (lock.supersedes(old) || !known.contains(old) || !hasForerunner(lock, known));
    }

    /** Returns whether the layer of a lock had one of its kind already. */
    private static boolean hasForerunner(Lock lock, List<Lock> earlier) {
        return earlier.stream().anyMatch(other -> other.layer() == lock.layer() && other.hasKindOf(lock));
    }

    private void endLeftovers(Route route, Predicate<Lock> ended) {
        end(lock -> lock.route().equals(route) && !isDefined(lock) && ended.test(lock));
    }

    private void end(Predicate<Lock> ended) {
        served.values().forEach(known -> known.removeIf(ended));
        drop(ended);
    }

    private void drop(Predicate<Lock> dropped) {
        List<Key> before = keys();
        List<Lock> gone = locks.stream().filter(dropped).toList();
        gone.forEach(lock -> weakened.add(lock.route().site()));
        gone.forEach(locks::remove);
        releaseDuties(before, duty -> !holds(duty));
    }

    synchronized void excuseAlarm(String site) {
        weakened.add(site);
    }

    synchronized boolean mayHaveLostProtection(String site) {
        return weakened.contains(site) || weakened.contains(Route.EVERYWHERE.site());
    }

    private List<Key> keys() {
        return locks.stream().map(Lock::key).distinct().toList();
    }

    // ---- Where a lock applies

    /** Returns the keys without which a load balancer must not serve a URL. */
    synchronized List<Key> keysFor(String balancer, Url url) {
        return locksFor(url, forwarded(url))
                .map(Lock::key)
                .filter(key -> !isExcused(balancer, key))
                .distinct()
                .toList();
    }

    private boolean isExcused(String balancer, Key key) {
        return excused.contains(balancer)
                && setting(fileOf(peerOf(balancer))).map(Lock::key).equals(Optional.of(key));
    }

    private Url forwarded(Url url) {
        return url.path().startsWith("/v1/")
                        && entranceOf(url).filter(Route::stripsPrefix).isPresent()
                ? url.stripped()
                : url;
    }

    /** @param received the URL that reaches the server */
    private Stream<Lock> locksFor(Url url, Url received) {
        Optional<Route> entrance = entranceOf(url);
        Stream<Lock> ofPage = locksOnTheWayTo(received.page())
                .filter(lock -> entrance.filter(route -> url.equals(received) || isKnownAsOneServer(route, received))
                        .isPresent());
        return Stream.concat(Stream.concat(locksOn(Route.EVERYWHERE), locksOnTheWayTo(url)), ofPage);
    }

    private Stream<Lock> locksOn(Route route) {
        return locks.stream().filter(lock -> lock.route().equals(route));
    }

    /** Returns the locks of the route that gets a URL, and those that it inherits for each kind that it lacks. */
    private Stream<Lock> locksOnTheWayTo(Url url) {
        List<Lock> found = new ArrayList<>();
        for (Route route : routesFor(url)) {
            found.addAll(locksOn(route)
                    .filter(lock -> lock.appliesTo(url) && found.stream().noneMatch(own -> hides(own, lock)))
                    .toList());
            if (saysPublic(route) || route.isTop()) {
                break;
            }
        }
        return Stream.concat(found.stream(), locksFromOtherDomain(url));
    }

    private static boolean hides(Lock own, Lock above) {
        return own.hasKindOf(above) && (own.key().isPassword() || own.leavesNothingOut());
    }

    /** A protected path that lies right below the wildcard keeps its locks on all of the wildcard's hosts. */
    private Stream<Lock> locksFromOtherDomain(Url url) {
        List<Route> routes = routesFor(url.onWww());
        if (url.equals(url.onWww()) || routes.size() != 2) {
            return Stream.empty();
        }
        Route path = routes.get(0);
        Route site = routes.get(1);
        return !path.isTop() && definitions.containsKey(site) && !saysPublic(site) ? locksOn(path) : Stream.empty();
    }

    /**
     * An accepted exception: nothing tells a load balancer that an address from the console and an application of
     * another machine are one server, because it may reach that machine only through a tunnel. That matters only after
     * a rewrite.
     */
    private boolean isKnownAsOneServer(Route entrance, Url received) {
        return Stream.concat(Stream.of(entrance), entranceOf(received.page()).stream())
                        .flatMap(route -> definition(route).stream())
                        .map(Definition::isInConsole)
                        .distinct()
                        .count()
                < 2;
    }

    private Optional<Route> entranceOf(Url url) {
        return routesFor(url).stream().findFirst();
    }

    /** Returns the routes that match a URL and are defined or locked, the most specific one first. */
    private List<Route> routesFor(Url url) {
        return Route.matching(url).stream()
                .filter(route -> definitions.containsKey(route)
                        || locksOn(route).findAny().isPresent())
                .toList();
    }

    synchronized boolean isOwnKey(Route route, Key key) {
        return locksOn(route).anyMatch(lock -> lock.key().equals(key));
    }

    /** Returns whether present definitions give a route the protection of another one. */
    synchronized boolean inherits(Route route) {
        return locksOnTheWayTo(route.home()).anyMatch(lock -> !lock.route().equals(route) && isDefined(lock));
    }

    // ---- What must stay closed

    private Set<Duty> dutiesOf(String holder) {
        return duties.computeIfAbsent(holder, none -> new HashSet<>());
    }

    private Stream<Lock> locksBehind(Duty duty, Url received) {
        return locksFor(duty.url(), received).filter(lock -> lock.key().equals(duty.key()));
    }

    /** Returns whether a lock applies to a URL as it is, rather than through the server or the page that it leads to. */
    private boolean isDirect(Duty duty) {
        return Stream.concat(locksOn(Route.EVERYWHERE), locksOnTheWayTo(duty.url()))
                .anyMatch(lock -> lock.key().equals(duty.key()));
    }

    /** A new route inherits at once. It has the other locks of its server only once it was served with them. */
    private boolean holds(Duty duty) {
        return entranceOf(duty.url()).filter(newRoutes::contains).isPresent()
                ? isDirect(duty)
                : locksBehind(duty, forwarded(duty.url())).findAny().isPresent();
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
        return dutiesOf(balancer).contains(duty) && !isExcused(balancer, duty.key());
    }

    synchronized void copyDuties(String from, String to) {
        duties.put(to, new HashSet<>(dutiesOf(from)));
        independent.clear();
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
                && !isDirect(duty)
                && entranceOf(received.page())
                        .filter(this::isInForce)
                        .filter(route -> definitions.get(route).form().matches("host|dotted|console"))
                        .isPresent();
    }

    /** Records that all changes have reached all load balancers. */
    synchronized void calmed(List<String> balancers) {
        released.clear();
        newRoutes.clear();
        excused.removeIf(balancer -> !settings.containsKey(fileOf(peerOf(balancer))));
        balancers.forEach(from -> balancers.forEach(to -> dutiesOf(to).addAll(List.copyOf(dutiesOf(from)))));
    }

    // ---- What must answer

    /** Returns the definition that gets a URL unless a route is closed. */
    synchronized Optional<Definition> definitionFor(Url url) {
        return definitions.values().stream()
                .filter(definition -> definition.route().matches(url))
                .max(Comparator.comparing(definition -> definition.route().precedence()));
    }

    /** Returns the routes whose protection a URL could have, whichever of their definitions a load balancer knows. */
    private Stream<Route> routesWithASayIn(Url url) {
        List<Route> routes = new ArrayList<>();
        for (Route route : Route.matching(url)) {
            routes.add(route);
            if (isInForce(route) && (saysPublic(route) || route.isTop())) {
                break;
            }
        }
        if (!url.equals(url.onWww())) {
            Route.matching(url.onWww()).stream().filter(route -> !route.isTop()).forEach(routes::add);
        }
        return routes.stream();
    }

    /** Returns a URL and what its server receives. */
    private Stream<Url> withRewrite(Url url) {
        return Stream.of(url, forwarded(url)).distinct();
    }

    /** Returns whether a load balancer has a reason to refuse a URL of this definition to its rightful user. */
    synchronized boolean mayRefuse(String balancer, Url url, Definition definition) {
        return inDoubt
                || lacksDefaults(balancer)
                || defects.containsKey(definition.route())
                || withRewrite(url).anyMatch(page -> routesWithASayIn(page).anyMatch(route -> mayClose(route, page)));
    }

    private boolean lacksDefaults(String balancer) {
        return DEFAULTS.stream().anyMatch(lost::contains)
                || (settings.containsKey(fileOf(peerOf(balancer)))
                        && !haveFilesOneKind()
                        && !independent.contains(balancer));
    }

    /** A lost lock closes what it had covered. Nor does a route without a definition pass its other requests on. */
    private boolean mayClose(Route route, Url url) {
        boolean isDeadEnd = route.matches(url)
                && Route.matching(url).stream()
                        .noneMatch(other -> isInForce(other) && other.precedence() >= route.precedence());
        return traces.stream()
                .anyMatch(trace -> trace.lock().route().equals(route)
                        && (isDeadEnd || trace.lock().appliesTo(url))
                        && !isSettled(trace));
    }

    /** Returns whether the present definition keeps, replaces or ends a lock, whatever has come in between. */
    private boolean isSettled(Trace trace) {
        Lock old = trace.lock();
        if (!isInForce(old.route())) {
            return false;
        }
        Definition present = definitions.get(old.route());
        return isDefined(old)
                || definedLocks(old.route()).stream().anyMatch(lock -> mustReplace(lock, trace))
                || (present.saysPublic() && !trace.besidePublic() && old.layer() != Layer.CONSOLE)
                || (present.form().equals("exempt") && old.layer() == Layer.CONSTRAINT);
    }

    private static boolean mustReplace(Lock lock, Trace trace) {
        Lock old = trace.lock();
        return lock.hasKindOf(old)
                && lock.isNewerThan(old)
                && (lock.whole() || !old.whole())
                && ((lock.supersedes(old) && old.layer() != Layer.CONSTRAINT)
                        || lock.layer() == old.layer()
                        || !hasForerunner(lock, trace.beside()));
    }

    /** Returns whether the operator has asked for no protection that could apply to a URL. */
    synchronized boolean isPublic(Url url) {
        return locksOn(Route.EVERYWHERE).findAny().isEmpty()
                && withRewrite(url)
                        .noneMatch(page ->
                                routesWithASayIn(page).flatMap(this::locksOn).anyMatch(lock -> lock.appliesTo(page)));
    }

    /** Records that all load balancers serve a URL as it is defined, so that no earlier lock may close it again. */
    synchronized void answered(Url url) {
        Route own = definitionFor(url).orElseThrow().route();
        traces.removeIf(trace -> trace.lock().route().matches(url)
                && trace.lock().route().precedence() >= own.precedence()
                && trace.lock().appliesTo(url));
        if (!saysPublic(own)) {
            oncePublic.remove(own);
        }
        served.put(own, definedLocks(own));
        applyLocks(own);
    }
}
