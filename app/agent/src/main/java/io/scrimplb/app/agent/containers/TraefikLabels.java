package io.scrimplb.app.agent.containers;

import io.scrimplb.app.agent.containers.engine.Container;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Translates a container's Traefik 2 or 3 labels into Scrimp's application settings. A label that has no translation is
 * an error, except for a fixed set of harmless labels, which are ignored.
 */
final class TraefikLabels {
    private static final String PREFIX = "traefik.";
    private static final Pattern PART =
            Pattern.compile("traefik\\.http\\.(routers|services|middlewares)\\.([^.]+)\\.(.+)");

    /**
     * The conventional entry point names for ports 80 and 443. Any other entry point may be meant for internal access
     * only.
     */
    private static final Set<String> PUBLIC_ENTRY_POINTS = Set.of("web", "websecure", "web-secure", "http", "https");

    private static final Set<String> PLAIN_ENTRY_POINTS = Set.of("web", "http");

    /**
     * Traefik router settings that are ignored rather than rejected, because they do not affect access control.
     * Examples are the certificate settings (Scrimp manages certificates itself) and {@code priority} (Scrimp ranks
     * routes by path length).
     */
    private static final Pattern HARMLESS =
            Pattern.compile("tls|tls\\.certresolver|tls\\.domains.*|priority|rulesyntax|observability\\..*");

    private static final Map<String, String> SERVICE_KEYS = Map.of(
            "loadbalancer.server.port", "port",
            "loadbalancer.server.scheme", "protocol",
            "loadbalancer.healthcheck.path", "health.path",
            "loadbalancer.healthcheck.hostname", "health.host",
            "loadbalancer.healthcheck.interval", "health.interval",
            "loadbalancer.healthcheck.timeout", "health.timeout");

    private final Container container;

    /**
     * The label values. The label {@code traefik.http.KIND.NAME.KEY} is stored under KIND, then NAME, then KEY, all in
     * lower case.
     */
    private final Map<String, Map<String, Map<String, String>>> parts = new HashMap<>();

    private final List<String> refusals = new ArrayList<>();

    private TraefikLabels(Container container) {
        this.container = container;
    }

    static Translation of(Container container) {
        Map<String, String> labels = new TreeMap<>();
        container.labels().forEach((label, value) -> labels.put(label.toLowerCase(Locale.ROOT), value.strip()));
        labels.keySet().removeIf(label -> !label.startsWith(PREFIX) || label.startsWith("traefik.docker."));
        String enable = labels.remove("traefik.enable");
        boolean off =
                enable == null ? labels.isEmpty() : !Set.of("true", "t", "1").contains(enable.toLowerCase(Locale.ROOT));
        return off ? Translation.NONE : new TraefikLabels(container).translate(labels);
    }

    private Translation translate(Map<String, String> labels) {
        labels.forEach((label, value) -> {
            Matcher part = PART.matcher(label);
            if (part.matches()) {
                all(part.group(1))
                        .computeIfAbsent(part.group(2), name -> new TreeMap<>())
                        .put(part.group(3), value);
            } else {
                refusals.add(Translation.refusal(label, value));
            }
        });
        if (all("routers").isEmpty() && refusals.isEmpty()) {
            refusals.add("it has no label traefik.http.routers.NAME.rule");
        }
        // Merge routers that differ only in their domains into one application. HTTP and HTTPS often have separate
        // routers.
        Map<Map<String, String>, Set<String>> domains = new LinkedHashMap<>();
        Map<Map<String, String>, String> names = new HashMap<>();
        Set<TraefikRule> served = new HashSet<>();
        List<String> routers = new ArrayList<>(all("routers").keySet());
        // A Traefik site often has a second router with the same rule, whose middleware just redirects to HTTPS. Sort
        // routers with middlewares last, so that the redirecting router is skipped as a duplicate.
        routers.sort(Comparator.comparing(name -> keys("routers", name).containsKey("middlewares")));
        for (String name : routers) {
            Map<String, String> router = keys("routers", name);
            router.forEach((key, value) -> check(name, key, value));
            if (onlyRedirects(router)) {
                continue;
            }
            String written = router.getOrDefault("rule", "");
            Optional<TraefikRule> rule = TraefikRule.parse(written);
            if (rule.isEmpty()) {
                refuse("routers", name, "rule", written);
            } else if (served.add(rule.get()) || !router.containsKey("middlewares")) {
                Map<String, String> application = service(name, router);
                application.put("paths", String.join(",", rule.get().paths()));
                if (rule.get().domains().isEmpty()) {
                    application.put("domains", "[]");
                }
                names.putIfAbsent(application, name);
                domains.computeIfAbsent(application, same -> new LinkedHashSet<>())
                        .addAll(rule.get().domains());
            }
        }
        Map<String, Map<String, String>> applications = new LinkedHashMap<>();
        domains.forEach((application, hosts) -> {
            Map<String, String> whole = new HashMap<>(application);
            whole.putIfAbsent("domains", String.join(",", hosts));
            applications.put(names.getOrDefault(application, ""), whole);
        });
        if (applications.isEmpty() && refusals.isEmpty()) {
            refusals.add("its routers only redirect to https");
        }
        return new Translation(applications, refusals);
    }

    /**
     * Returns whether a Traefik router only redirects HTTP to HTTPS. Such a router often has a broad rule, so turning
     * it into a route would send unintended requests to the container.
     */
    private boolean onlyRedirects(Map<String, String> router) {
        return names(router.getOrDefault("middlewares", "")).stream().allMatch(this::redirectsToHttps)
                && PLAIN_ENTRY_POINTS.containsAll(names(router.getOrDefault("entrypoints", "")))
                && router.keySet().stream().noneMatch(key -> key.startsWith("tls"));
    }

    private void check(String router, String key, String value) {
        boolean honoured = switch (key) {
            case "rule", "service" -> true;
            case "entrypoints" -> PUBLIC_ENTRY_POINTS.containsAll(names(value));
            case "middlewares" -> names(value).stream().allMatch(this::redirectsToHttps);
            case "tls.options" -> value.equals("default");
            default -> HARMLESS.matcher(key).matches();
        };
        if (!honoured) {
            refuse("routers", router, key, value);
        }
    }

    /**
     * Returns whether a middleware only redirects to HTTPS, which a load balancer with certificates does automatically.
     */
    private boolean redirectsToHttps(String middleware) {
        Map<String, String> keys = new HashMap<>(keys("middlewares", middleware));
        keys.remove("redirectscheme.permanent");
        keys.remove("redirectscheme.port", "443");
        return keys.equals(Map.of("redirectscheme.scheme", "https"));
    }

    /**
     * Translates a router's service into Scrimp LB labels. As in Traefik, the port defaults to the lowest exposed port.
     */
    private Map<String, String> service(String router, Map<String, String> keys) {
        Set<String> services = all("services").keySet();
        String written = keys.getOrDefault("service", "");
        List<String> named = written.isEmpty() ? List.copyOf(services) : names(written);
        if (named.size() > 1 || !services.containsAll(named)) {
            refuse("routers", router, "service", written);
        }
        Map<String, String> labels = new HashMap<>();
        container.exposed().stream()
                .min(Comparator.naturalOrder())
                .ifPresent(port -> labels.put("port", port.toString()));
        named.stream()
                .limit(1)
                .forEach(service -> keys("services", service).forEach((key, value) -> {
                    if (SERVICE_KEYS.containsKey(key)) {
                        labels.put(SERVICE_KEYS.get(key), value);
                    } else if (key.startsWith("loadbalancer.sticky") && !value.equals("false")) {
                        labels.put("sticky", "true");
                    } else if (!key.equals("loadbalancer.passhostheader") || !value.equals("true")) {
                        refuse("services", service, key, value);
                    }
                }));
        return labels;
    }

    /**
     * Parses a comma-separated list of names and strips the suffix {@code @docker}. A suffix such as {@code @file} is
     * kept, because it refers to a definition outside the container's labels.
     */
    private static List<String> names(String list) {
        return Stream.of(list.toLowerCase(Locale.ROOT).split(",", -1))
                .map(name -> name.strip().replaceFirst("@docker$", ""))
                .toList();
    }

    private Map<String, Map<String, String>> all(String kind) {
        return parts.computeIfAbsent(kind, none -> new TreeMap<>());
    }

    private Map<String, String> keys(String kind, String name) {
        return all(kind).getOrDefault(name, Map.of());
    }

    private void refuse(String kind, String name, String key, String value) {
        refusals.add(Translation.refusal("traefik.http." + kind + "." + name + "." + key, value));
    }
}
