package io.scrimplb.proxy;

import io.scrimplb.proxy.spec.EndpointProtocol;
import io.scrimplb.proxy.spec.RouteSpec;
import io.scrimplb.proxy.spec.SpecProblem;
import io.scrimplb.proxy.spec.SpecValidator;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The compiled routes of a spec, for each HTTP listener. Instances are immutable, and each is derived from its
 * predecessor.
 *
 * <p>A host is recompiled only if one of its routes, upstreams or listeners has changed. Hosts with identical routes
 * share one compiled form, so an additional domain needs little memory. TLS passthroughs are compiled as routes with
 * the path {@code /}.
 */
final class CompiledRoutes {
    /** Returns the valid routes of one host; see {@link SpecValidator#routes}. */
    @FunctionalInterface
    interface Check {
        List<RouteSpec> valid(
                List<RouteSpec> routes,
                Set<String> listeners,
                Function<String, @Nullable EndpointProtocol> upstreams,
                List<SpecProblem> problems);
    }

    private final Check check;
    private final int loops;
    private final List<RouteSpec> wanted;
    private final Map<String, ListenerRoutes> listeners;
    private final SortedMap<String, List<SpecProblem>> problems;

    private CompiledRoutes(
            Check check,
            int loops,
            List<RouteSpec> wanted,
            Map<String, ListenerRoutes> listeners,
            SortedMap<String, List<SpecProblem>> problems) {
        this.check = check;
        this.loops = loops;
        this.wanted = wanted;
        this.listeners = listeners;
        this.problems = problems;
    }

    static CompiledRoutes none(int loops) {
        return new CompiledRoutes(SpecValidator::routes, loops, List.of(), Map.of(), new TreeMap<>());
    }

    static CompiledRoutes noPassthroughs(int loops) {
        return new CompiledRoutes(SpecValidator::passthroughs, loops, List.of(), Map.of(), new TreeMap<>());
    }

    /**
     * Compiles the routes of the next spec.
     *
     * @param httpListeners the names of the valid listeners
     * @param upstreams the compiled upstreams of the next spec
     */
    CompiledRoutes next(List<RouteSpec> routes, Set<String> httpListeners, CompiledUpstreams upstreams) {
        Map<String, List<RouteSpec>> hosts = changedHosts(routes, httpListeners, upstreams.changed());
        Map<String, Map<String, List<RouteSpec>>> valid = new HashMap<>();
        // The hosts of an application usually have identical routes, which only need to be validated once.
        Set<HostRoutes> faultless = new HashSet<>();
        SortedMap<String, List<SpecProblem>> nextProblems = new TreeMap<>(problems);
        hosts.forEach((host, ofHost) -> {
            List<SpecProblem> found = new ArrayList<>();
            List<RouteSpec> kept = ofHost;
            if (!SpecValidator.isHost(host) || !faultless.contains(new HostRoutes(ofHost))) {
                kept = check.valid(ofHost, httpListeners, upstreams::protocol, found);
                faultless.add(new HostRoutes(kept));
            }
            for (RouteSpec route : kept) {
                valid.computeIfAbsent(route.listener(), listener -> new HashMap<>())
                        .computeIfAbsent(host, name -> new ArrayList<>(1))
                        .add(route);
            }
            if (found.isEmpty()) {
                nextProblems.remove(host);
            } else {
                nextProblems.put(host, found);
            }
        });
        Map<String, ListenerRoutes> nextListeners = new HashMap<>();
        for (String listener : httpListeners) {
            ListenerRoutes before = listeners.get(listener);
            ListenerRoutes base = before == null ? ListenerRoutes.none(listener, loops) : before;
            nextListeners.put(
                    listener, base.with(hosts.keySet(), valid.getOrDefault(listener, Map.of()), routes, upstreams));
        }
        return new CompiledRoutes(check, loops, routes, nextListeners, nextProblems);
    }

    /**
     * Returns the hosts that must be recompiled. Each host maps to all its routes, in spec order. A removed host maps
     * to an empty list.
     */
    private Map<String, List<RouteSpec>> changedHosts(
            List<RouteSpec> routes, Set<String> httpListeners, Set<String> changedUpstreams) {
        Map<String, List<RouteSpec>> hosts = new HashMap<>();
        for (String host : differentHosts(wanted, routes)) {
            hosts.put(host, new ArrayList<>(1));
        }
        // Always recompile hosts that had invalid routes. Their route tables are incomplete and must not be reused for
        // other hosts.
        problems.keySet().forEach(host -> hosts.computeIfAbsent(host, name -> new ArrayList<>(1)));
        Set<String> changedListeners = listenersOnlyOneHas(httpListeners);
        if (!changedUpstreams.isEmpty() || !changedListeners.isEmpty()) {
            for (RouteSpec route : routes) {
                if (changedUpstreams.contains(route.upstream()) || changedListeners.contains(route.listener())) {
                    hosts.computeIfAbsent(route.host(), host -> new ArrayList<>(1));
                }
            }
        }
        if (!hosts.isEmpty()) {
            for (RouteSpec route : routes) {
                List<RouteSpec> ofHost = hosts.get(route.host());
                if (ofHost != null) {
                    ofHost.add(route);
                }
            }
        }
        return hosts;
    }

    /**
     * Compares two route lists, and returns the hosts whose routes were added, removed, changed or reordered.
     * Successive specs usually differ in few routes, so the identical start and end of the lists are skipped first.
     */
    private static Set<String> differentHosts(List<RouteSpec> before, List<RouteSpec> after) {
        int start = 0;
        int beforeEnd = before.size();
        int afterEnd = after.size();
        while (start < beforeEnd && start < afterEnd && Objects.equals(before.get(start), after.get(start))) {
            start++;
        }
        while (beforeEnd > start
                && afterEnd > start
                && Objects.equals(before.get(beforeEnd - 1), after.get(afterEnd - 1))) {
            beforeEnd--;
            afterEnd--;
        }
        // Key these maps by host name. Strings are Comparable, so HashMap can store colliding keys in a tree and stays
        // fast even if an attacker chooses names with the same hash.
        Map<String, List<RouteSpec>> removed = new HashMap<>();
        Map<String, List<RouteSpec>> added = new HashMap<>();
        int old = start;
        int now = start;
        // Walk through the old and new routes side by side, and collect the differences for each host. This is fastest
        // if both lists are sorted by host, but does not require it.
        while (old < beforeEnd && now < afterEnd) {
            RouteSpec route = before.get(old);
            if (Objects.equals(route, after.get(now))
                    && !removed.containsKey(route.host())
                    && !added.containsKey(route.host())) {
                old++;
                now++;
            } else if (route.host().compareTo(after.get(now).host()) <= 0) {
                addByHost(removed, before.get(old++));
            } else {
                addByHost(added, after.get(now++));
            }
        }
        while (old < beforeEnd) {
            addByHost(removed, before.get(old++));
        }
        while (now < afterEnd) {
            addByHost(added, after.get(now++));
        }
        Set<String> different = new HashSet<>();
        added.forEach((host, routes) -> {
            if (!routes.equals(removed.remove(host))) {
                different.add(host);
            }
        });
        different.addAll(removed.keySet());
        return different;
    }

    private static void addByHost(Map<String, List<RouteSpec>> hosts, RouteSpec route) {
        hosts.computeIfAbsent(route.host(), host -> new ArrayList<>(1)).add(route);
    }

    private Set<String> listenersOnlyOneHas(Set<String> httpListeners) {
        Set<String> difference = new HashSet<>(httpListeners);
        difference.addAll(listeners.keySet());
        difference.removeIf(listener -> httpListeners.contains(listener) && listeners.containsKey(listener));
        return difference;
    }

    /** Returns the routes of each HTTP listener, keyed by listener name. */
    Map<String, ListenerRoutes> byListener() {
        return listeners;
    }

    /** Returns the validation problems, grouped by host. */
    Collection<List<SpecProblem>> problems() {
        return problems.values();
    }
}
