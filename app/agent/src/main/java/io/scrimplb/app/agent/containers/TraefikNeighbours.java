package io.scrimplb.app.agent.containers;

import io.scrimplb.app.agent.config.DockerConfig;
import io.scrimplb.app.agent.containers.TraefikDefinitions.Definition;
import io.scrimplb.app.agent.containers.TraefikLabels.Router;
import io.scrimplb.app.agent.containers.engine.Container;
import io.scrimplb.app.model.schema.BadValueException;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.ValueType.ScalarType;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The parts of other containers' Traefik labels that affect the translation of one container. Traefik ranks the routers
 * of all containers by priority, whereas Scrimp LB prefers the most specific host and path.
 *
 * @param middlewares the definitions of the middlewares that the container uses
 * @param containers the containers of other services whose routers match some of the same requests
 * @param blocked the services whose filters do not fit into the container's, so that their protected prefixes get 503
 */
record TraefikNeighbours(Map<String, List<Definition>> middlewares, List<Neighbour> containers, Set<String> blocked) {
    static final TraefikNeighbours NONE = new TraefikNeighbours(Map.of(), List.of(), Set.of());

    private static final Map<String, String> BLOCK = Map.of("respond", "503");

    /**
     * The routers of one container.
     *
     * @param valid whether all of the container's labels can be translated
     */
    record Neighbour(Container container, String service, List<Router> routers, List<Router> redirects, boolean valid) {
        /**
         * Returns empty if the container's routes do not come from Traefik's labels.
         *
         * @param own the container without the labels that it inherits from an untrusted image
         * @param labels the container's labels, read without regard to the routers of other containers
         */
        static Optional<Neighbour> of(
                Container own, ContainerLabels labels, DockerConfig config, TraefikNeighbours shared) {
            if (labels.kind() != Translation.Kind.TRAEFIK || own.labels().containsKey("scrimp.paths")) {
                return Optional.empty();
            }
            var traefik = new TraefikLabels(own);
            traefik.translate(config, ContainerLabels.name(own), shared);
            return Optional.of(new Neighbour(
                    own,
                    labels.service(),
                    traefik.routers(),
                    traefik.redirects(),
                    labels.problems().isEmpty()));
        }

        boolean affects(Neighbour other) {
            return !service.equals(other.service)
                    && Objects.equals(
                            container.labels().get("scrimp.listen-port"),
                            other.container.labels().get("scrimp.listen-port"))
                    && Stream.concat(routers.stream(), redirects.stream())
                            .anyMatch(router ->
                                    other.routers.stream().map(Router::rule).anyMatch(router.rule()::overlaps));
        }

        /** Returns patterns for the requests that Traefik sends to this container, but Scrimp LB to {@code other}. */
        Set<String> requestsLostTo(Neighbour other) {
            Set<String> patterns = new TreeSet<>();
            for (Router router : routers) {
                other.routers.stream()
                        .filter(router::mayWinOver)
                        .flatMap(outer -> partialSegments(router.rule(), outer.rule()).stream())
                        .forEach(condition -> patterns.add(
                                condition.getOrDefault("when.domains", "*") + condition.get("when.exact-paths")));
            }
            return patterns;
        }

        /** Returns the routers that compete for requests. As in Traefik, the container must be running and healthy. */
        private Stream<Router> activeRouters() {
            return valid && container.state() == Container.State.RUNNING ? routers.stream() : Stream.empty();
        }
    }

    Stream<Router> redirects() {
        return containers.stream().flatMap(neighbour -> neighbour.redirects().stream());
    }

    /** Names a router to which Traefik sends all requests for one of the routes of {@code router}. */
    Optional<String> winnerOver(Router router) {
        return containers.stream()
                .flatMap(neighbour -> neighbour
                        .activeRouters()
                        .filter(other -> other.winsOver(router) && router.rule().hasRouteWithin(other.rule()))
                        .map(other -> other.name() + " of the container "
                                + neighbour.container().name()))
                .findFirst();
    }

    /**
     * Returns {@code router} without the domains and paths that it loses completely to other containers, or empty if
     * nothing remains.
     */
    Optional<Router> remainderOf(Router router) {
        Set<String> domains = new LinkedHashSet<>(router.rule().domains());
        Set<String> paths = new LinkedHashSet<>(router.rule().paths());
        domains.removeIf(domain -> paths.stream().allMatch(path -> loses(router, Set.of(domain), path)));
        paths.removeIf(path -> router.rule().domains().isEmpty()
                ? loses(router, Set.of(), path)
                : domains.stream().allMatch(domain -> loses(router, Set.of(domain), path)));
        return paths.isEmpty() ? Optional.empty() : Optional.of(router.withRoutes(domains, paths));
    }

    private boolean loses(Router router, Set<String> domains, String path) {
        return winnerOver(router.withRoutes(domains, Set.of(path))).isPresent();
    }

    /** Returns whether a router with a higher priority has one of the routes of {@code router}. */
    boolean replace(Router router) {
        return containers.stream()
                .flatMap(Neighbour::activeRouters)
                .anyMatch(other -> other.winsOver(router) && other.rule().sharesRouteWith(router.rule()));
    }

    /**
     * Returns the hosts on which a router without a {@code Host} rule wins over the host's own routers. It needs routes
     * on these hosts, because Scrimp LB looks at the host first.
     *
     * @param siblings the routers of the same container
     */
    Set<String> hostsWonBy(Router router, List<Router> siblings) {
        if (!router.rule().domains().isEmpty()) {
            return Set.of();
        }
        Set<String> won = new TreeSet<>();
        Set<String> lost = new TreeSet<>();
        Stream.concat(
                        siblings.stream(),
                        containers.stream().filter(Neighbour::valid).flatMap(neighbour -> neighbour.routers().stream()))
                .forEach(other -> {
                    boolean wins = router.winsOver(other)
                            && Collections.disjoint(
                                    router.rule().paths(), other.rule().paths());
                    other.rule().domains().stream()
                            .filter(host -> router.rule().withDomain(host).hasRouteWithin(other.rule()))
                            .forEach(wins ? won::add : lost::add);
                });
        won.removeAll(lost);
        return won;
    }

    /**
     * Returns the filters that {@code router} needs for the protected prefixes of other containers. Traefik's prefix
     * {@code /admin} also matches {@code /admin2}, which Scrimp LB sends to the router for {@code /}.
     */
    Set<Map<String, String>> protectionWithin(Router router) {
        Set<Map<String, String>> filters = new LinkedHashSet<>();
        Set<Map<String, String>> blockedPrefixes = new LinkedHashSet<>();
        for (Neighbour neighbour : containers) {
            for (Router other : neighbour.routers()) {
                List<Map<String, String>> missing = new ArrayList<>(protection(neighbour, other));
                missing.removeIf(router.middlewares()::enforces);
                if (missing.isEmpty() || !other.mayWinOver(router)) {
                    continue;
                }
                List<Map<String, String>> conditions = partialSegments(other.rule(), router.rule());
                if (blocked.contains(neighbour.service())) {
                    blockedPrefixes.addAll(conditions);
                    continue;
                }
                for (Map<String, String> condition : conditions) {
                    for (Map<String, String> filter : missing) {
                        Map<String, String> conditional = new HashMap<>(filter);
                        // The password is meant for the other container.
                        conditional.remove(TraefikMiddlewares.FORWARD_PASSWORD);
                        conditional.putAll(condition);
                        filters.add(conditional);
                    }
                }
            }
        }
        filters.addAll(blockingFilters(blockedPrefixes));
        return filters;
    }

    /** Returns filters that block the given {@link #partialSegments}. Prefixes on the same hosts share one filter. */
    private static Collection<Map<String, String>> blockingFilters(Set<Map<String, String>> conditions) {
        Map<String, Map<String, String>> byHosts = new TreeMap<>();
        for (Map<String, String> condition : conditions) {
            Map<String, String> filter =
                    byHosts.computeIfAbsent(condition.getOrDefault("when.domains", ""), hosts -> new HashMap<>(BLOCK));
            String earlierPaths = filter.get("when.exact-paths");
            filter.putAll(condition);
            if (earlierPaths != null) {
                filter.put("when.exact-paths", earlierPaths + "," + condition.get("when.exact-paths"));
            }
        }
        return byHosts.values();
    }

    /** Returns conditions for the prefixes of {@code inner} that can end within a segment on a route of {@code outer}. */
    private static List<Map<String, String>> partialSegments(TraefikRule inner, TraefikRule outer) {
        Set<String> paths = new TreeSet<>(inner.paths());
        paths.removeIf(
                path -> path.endsWith("/") || outer.paths().contains(path) || isInvalid(ScalarTypes.PATH_PREFIX, path));
        Set<String> hosts = new TreeSet<>(inner.domains());
        if (hosts.removeIf(host -> isInvalid(NetworkTypes.DOMAIN_OR_ADDRESS, host)) && hosts.isEmpty()) {
            return List.of();
        }
        return new TraefikRule(hosts, paths).conditionsWithin(outer);
    }

    private static boolean isInvalid(ScalarType<?> type, String text) {
        try {
            type.parse(text);
            return false;
        } catch (BadValueException malformed) {
            return true;
        }
    }

    private static List<Map<String, String>> protection(Neighbour neighbour, Router router) {
        if (neighbour.valid()) {
            return router.middlewares().protection();
        }
        // A middleware that cannot be translated may be a protection. Traefik's own dashboard needs none any more.
        boolean mayProtect = router.keys().containsKey("middlewares")
                && !router.keys().getOrDefault("service", "").endsWith("@internal");
        return mayProtect ? List.of(BLOCK) : List.of();
    }
}
