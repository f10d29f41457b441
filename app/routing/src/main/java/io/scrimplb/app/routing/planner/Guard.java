package io.scrimplb.app.routing.planner;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_EMPTY;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.scrimplb.app.model.application.Route;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The record that a route was served with protection. Load balancers save and share their guards, so that no omission,
 * crash, rename or outdated replica makes such a route public.
 *
 * <p>Every change is a {@link #merge}, which only moves each entry forward. So a load balancer cannot overwrite what it
 * has missed, and two never take turns.
 *
 * @param route the route. Its port is {@link Route#UNKNOWN_PORT} if it is the default port, which changes when the
 *     operator turns on HTTPS
 * @param protections one entry for each layer and filter, including those that have ended
 * @param reopenedMillis when the operator last reopened the route, or 0. That drops the earlier entries
 * @param sharesServer whether another application has reached the route's server through a rewrite. The filters then
 *     also protected that application's spellings of the route, such as {@code /v1/admin} for {@code /admin}
 * @param heirs the applications that go on inheriting the route's filters if their domains change or are lost
 * @param removal the application whose absent definitions the operator last dropped
 * @param offline the application that was last in maintenance on this route
 */
public record Guard(
        Route route,
        @JsonProperty(required = true) List<Protection> protections,
        @JsonInclude(NON_DEFAULT) long reopenedMillis,
        @JsonInclude(NON_DEFAULT) boolean sharesServer,
        @JsonInclude(NON_EMPTY) List<Heir> heirs,
        Optional<Mark> removal,
        Optional<Mark> offline) {
    /** Maximum number of guarded routes: ten for each of 1,000 applications. */
    public static final int MAX_ROUTES = 10_000;

    /**
     * Maximum number of ended guards that are kept: as many as one command can end. If an older one returns from a peer,
     * its route only closes again.
     */
    public static final int MAX_ENDED = MAX_ROUTES;

    /** Maximum number of ended entries in one guard: more than one edit can end. The newest are kept. */
    private static final int MAX_ENDED_ENTRIES = 150;

    /** As many applications as a cluster is designed for. */
    private static final int MAX_HEIRS = 1_000;

    private static final Comparator<Protection> NEWEST_FIRST =
            Comparator.comparingLong(Protection::timeMillis).reversed().thenComparing(Protection::key);

    /** An application, and the path of its server that the route has protected. */
    public record Heir(String application, String path) {}

    /** Something that happened to an application, and when. */
    public record Mark(String application, long millis) {
        private static final Comparator<Mark> OLDEST_FIRST =
                Comparator.comparingLong(Mark::millis).thenComparing(Mark::application);

        private static Optional<Mark> later(Optional<Mark> first, Optional<Mark> second) {
            return Stream.concat(first.stream(), second.stream()).max(OLDEST_FIRST);
        }
    }

    public Guard {
        Map<String, Protection> byKey = new HashMap<>();
        protections.forEach(entry -> byKey.merge(entry.key(), entry, Protection::later));
        List<Protection> sorted = byKey.values().stream().sorted(NEWEST_FIRST).toList();
        protections = Stream.concat(
                        sorted.stream().filter(entry -> !entry.ended()),
                        sorted.stream().filter(Protection::ended).limit(MAX_ENDED_ENTRIES))
                .toList();
        heirs = heirs.stream()
                .distinct()
                .sorted(Comparator.comparing(Heir::application).thenComparing(Heir::path))
                .limit(MAX_HEIRS)
                .toList();
    }

    public static Guard of(Route route, List<Protection> protections) {
        return new Guard(route, protections, 0, false, List.of(), Optional.empty(), Optional.empty());
    }

    /** Combines two states of one route's guard, in any order. */
    public Guard merge(Guard other) {
        if (reopenedMillis < other.reopenedMillis) {
            return other.merge(this).withRoute(route);
        }
        List<Protection> theirs = other.protections.stream()
                .filter(entry -> other.reopenedMillis == reopenedMillis || entry.timeMillis() > reopenedMillis)
                .toList();
        boolean counts = other.reopenedMillis == reopenedMillis;
        return new Guard(
                route,
                concat(protections, theirs),
                reopenedMillis,
                sharesServer || (counts && other.sharesServer),
                counts ? concat(heirs, other.heirs) : heirs,
                Mark.later(removal, other.removal),
                Mark.later(offline, other.offline));
    }

    private static <T> List<T> concat(List<T> first, List<T> second) {
        return Stream.concat(first.stream(), second.stream()).toList();
    }

    /** Returns the entries that have not ended, newest first. */
    public List<Protection> inForce() {
        return protections.stream().filter(entry -> !entry.ended()).toList();
    }

    public boolean hasEnded() {
        return protections.stream().allMatch(Protection::ended);
    }

    /** Returns whether it comes from an export, and no definition has been served with it since. */
    boolean isOnlyRestored() {
        return !hasEnded() && inForce().stream().allMatch(entry -> entry.timeMillis() <= PortableGuard.RESTORED_MILLIS);
    }

    /** Returns the name under which the route was last served with protection, or an empty string. */
    public String application() {
        return protections.isEmpty() ? "" : protections.get(0).application();
    }

    /** Returns the time of the latest entry or reopening. */
    public long latestMillis() {
        return protections.stream().mapToLong(Protection::timeMillis).reduce(reopenedMillis, Math::max);
    }

    /** Returns the time of the latest change of any kind. */
    public long stampMillis() {
        return Math.max(
                latestMillis(), Mark.later(removal, offline).map(Mark::millis).orElse(0L));
    }

    /** Records entries, each of which continues the history of the one that it follows. */
    Guard with(List<Protection> entries) {
        if (entries.isEmpty()) {
            return this;
        }
        Map<String, Protection> byKey = new HashMap<>();
        concat(protections, entries).forEach(entry -> byKey.merge(entry.key(), entry, Protection::combine));
        return new Guard(route, List.copyOf(byKey.values()), reopenedMillis, sharesServer, heirs, removal, offline);
    }

    Guard withRoute(Route other) {
        return new Guard(other, protections, reopenedMillis, sharesServer, heirs, removal, offline);
    }

    Guard withReopenedMillis(long millis) {
        return new Guard(route, protections, millis, sharesServer, heirs, removal, offline);
    }

    Guard withSharedServer() {
        return new Guard(route, protections, reopenedMillis, true, heirs, removal, offline);
    }

    Guard withHeir(Heir heir) {
        return new Guard(
                route, protections, reopenedMillis, sharesServer, concat(heirs, List.of(heir)), removal, offline);
    }

    Guard withRemoval(String name, long millis) {
        long after =
                Math.max(millis, removal.map(earlier -> earlier.millis() + 1).orElse(0L));
        return new Guard(
                route, protections, reopenedMillis, sharesServer, heirs, Optional.of(new Mark(name, after)), offline);
    }

    Guard withOffline(Mark mark) {
        return new Guard(
                route,
                protections,
                reopenedMillis,
                sharesServer,
                heirs,
                removal,
                Mark.later(offline, Optional.of(mark)));
    }

    /** Returns the guard in which the entries that were in force in an earlier state are in force again. */
    public Guard withEntriesOf(Guard earlier) {
        return with(earlier.inForce().stream().map(Protection::renewed).toList());
    }

    /** Returns the guard without any entry. The clocks that dated the entries may be ahead of ours. */
    public Guard reopened(long nowMillis) {
        long millis = Math.max(nowMillis, latestMillis() + 1);
        return new Guard(route, List.of(), millis, false, List.of(), removal, offline);
    }
}
