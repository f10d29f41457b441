package io.scrimplb.app.agent.containers;

import io.scrimplb.app.agent.containers.engine.Container;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The Traefik middlewares that the containers of one engine define. As in Traefik, any container may use them. Stopped
 * containers count too, because Traefik's own container often holds the definitions. Not thread-safe.
 */
final class TraefikDefinitions {
    /** One container's definition of a middleware. Its options may contain password hashes. */
    record Definition(String container, Map<String, String> options) {}

    private record Source(Container container, String service, Map<String, Map<String, String>> middlewares) {}

    private final Map<String, Source> byId = new HashMap<>();

    /**
     * Stores a container's definitions, and returns whether they have changed.
     *
     * @param container the container without the labels that it inherits from an untrusted image
     */
    boolean put(Container container) {
        Map<String, Map<String, String>> middlewares = new TraefikLabels(container).definedMiddlewares();
        if (middlewares.isEmpty()) {
            return remove(container.id());
        }
        Source before =
                byId.put(container.id(), new Source(container, ContainerLabels.service(container), middlewares));
        return before == null || !before.middlewares().equals(middlewares);
    }

    /** Returns whether the container had any definitions. */
    boolean remove(String id) {
        return byId.remove(id) != null;
    }

    /**
     * Returns the distinct definitions that other services have for each middleware that {@code user} needs. Only the
     * newest container of a service counts, so that a rolling update is not a conflict.
     */
    Map<String, List<Definition>> usedBy(Container user) {
        Map<String, List<Definition>> used = new HashMap<>();
        for (String name : new TraefikLabels(user).usedMiddlewares()) {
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
        }
        return used;
    }
}
