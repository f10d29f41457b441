package io.scrimplb.app.hosting.containers;

import io.scrimplb.app.hosting.containers.engine.Container;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The Traefik middlewares and wildcard certificates that the containers of one engine define. As in Traefik, any container may use them. Stopped
 * containers count too, because Traefik's own container often holds the definitions. Not thread-safe.
 */
final class TraefikDefinitions {
    /** One container's definition of a middleware. Its options may contain password hashes. */
    record Definition(String container, Map<String, String> options) {}

    /**
     * What the labels of one container depend on.
     *
     * @param middlewares the definitions that other services have for the middlewares that it uses
     */
    record Shared(Map<String, List<Definition>> middlewares, Set<String> wildcards) {
        static final Shared NONE = new Shared(Map.of(), Set.of());
    }

    private record Source(
            Container container, String service, Map<String, Map<String, String>> middlewares, Set<String> wildcards) {}

    private final Map<String, Source> byId = new HashMap<>();

    /**
     * Stores a container's definitions, and returns whether they have changed.
     *
     * @param container the container without the labels that it inherits from an untrusted image
     */
    boolean put(Container container) {
        var labels = new TraefikLabels(container);
        if (!labels.hasDefinitions()) {
            return remove(container.id());
        }
        var source = new Source(
                container, ContainerLabels.service(container), labels.definedMiddlewares(), labels.wildcards());
        return !source.equals(byId.put(container.id(), source));
    }

    /** Returns whether the container had any definitions. */
    boolean remove(String id) {
        return byId.remove(id) != null;
    }

    /**
     * Returns the distinct definitions that other services have for each middleware that {@code user} needs. Only the
     * newest container of a service counts, so that a rolling update is not a conflict.
     */
    Shared usedBy(Container user) {
        var labels = new TraefikLabels(user);
        if (!labels.isRouted()) {
            return Shared.NONE;
        }
        Map<String, List<Definition>> used = new HashMap<>();
        Deque<String> names = new ArrayDeque<>(labels.usedMiddlewares());
        while (!names.isEmpty()) {
            String name = names.pop();
            if (used.containsKey(name)) {
                continue;
            }
            Map<String, Source> newest = new TreeMap<>();
            byId.values().stream()
                    .filter(source -> source.middlewares().containsKey(name))
                    .sorted(Comparator.comparing(source -> source.container().created()))
                    .forEach(source -> newest.put(source.service(), source));
            newest.remove(ContainerLabels.service(user));
            Map<Map<String, String>, Definition> distinct = new HashMap<>();
            for (Source source : newest.values()) {
                Map<String, String> options = source.middlewares().getOrDefault(name, Map.of());
                distinct.putIfAbsent(options, new Definition(source.container().name(), options));
            }
            used.put(name, List.copyOf(distinct.values()));
            distinct.keySet().forEach(options -> names.addAll(TraefikLabels.chained(options)));
        }
        Set<String> wildcards = new TreeSet<>();
        byId.values().forEach(source -> wildcards.addAll(source.wildcards()));
        return new Shared(used, wildcards);
    }

    /** Returns the options of a middleware, or an empty map unless all its definitions agree. */
    Map<String, String> optionsOf(String name) {
        List<Map<String, String>> found = byId.values().stream()
                .flatMap(source -> Stream.ofNullable(source.middlewares().get(name)))
                .distinct()
                .toList();
        return found.size() == 1 ? found.get(0) : Map.of();
    }
}
