package io.scrimplb.app.hosting.containers;

import io.scrimplb.app.hosting.config.DockerConfig;
import io.scrimplb.app.model.application.SettingsLayer.Filter;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** Decides which filters a Traefik router gets from its entry points. */
final class TraefikEntryPoints {
    /** The conventional names for ports 80 and 443. Any other entry point may be meant for internal access only. */
    static final List<String> CONVENTIONAL = List.of("web", "websecure", "web-secure", "http", "https");

    static final Set<String> TLS = Set.of("websecure", "web-secure", "https");

    private TraefikEntryPoints() {}

    /**
     * Returns the distinct lists of filters that may apply to a router. There is none if the router is not served, and
     * there are several if its private entry points disagree.
     *
     * @param names the router's entry points; empty for all, as in Traefik
     */
    static List<List<Filter>> filters(List<String> names, DockerConfig config) {
        Map<String, List<Filter>> mapped = config.entrypoints();
        if (mapped.isEmpty()) {
            return names.isEmpty() || !Collections.disjoint(CONVENTIONAL, names) ? List.of(List.of()) : List.of();
        }
        Map<List<Map<String, String>>, List<Filter>> distinct = new LinkedHashMap<>();
        for (String name : used(names, config)) {
            List<Filter> filters = mapped.getOrDefault(name, List.of());
            if (filters.stream().noneMatch(DockerConfig::restricts)) {
                return List.of(filters);
            }
            var labels = filters.stream().map(TraefikMiddlewares::labelsOf).toList();
            distinct.putIfAbsent(labels, filters);
        }
        List<Filter> combined = mapped.get(combination(names, config));
        return distinct.size() > 1 && combined != null ? List.of(combined) : List.copyOf(distinct.values());
    }

    /** Returns the key of {@code docker.entrypoints} that decides if a router's entry points disagree. */
    static String combination(List<String> names, DockerConfig config) {
        return String.join("+", used(names, config));
    }

    private static Set<String> used(List<String> names, DockerConfig config) {
        Set<String> used = new TreeSet<>(names.isEmpty() ? config.entrypoints().keySet() : names);
        if (!Collections.disjoint(TLS, used)) {
            // Port 80 usually redirects to port 443, so it must not open what port 443 protects.
            used.removeAll(List.of("web", "http"));
        }
        used.removeIf(name -> name.contains("+") || !config.entrypoints().containsKey(name));
        return used;
    }

    static boolean isPublic(List<String> names, DockerConfig config) {
        return filters(names, config).stream()
                .anyMatch(filters -> filters.stream().noneMatch(DockerConfig::restricts));
    }
}
