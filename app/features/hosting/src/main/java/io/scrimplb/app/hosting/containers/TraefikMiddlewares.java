package io.scrimplb.app.hosting.containers;

import io.scrimplb.app.hosting.config.DockerConfig;
import io.scrimplb.app.model.application.SettingsLayer;
import io.scrimplb.app.model.schema.ConfigJson;
import io.scrimplb.app.model.schema.NetworkTypes;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Translates the middlewares of one Traefik router into filters. A filter is written as the labels below {@code
 * scrimp.filters.N}. Refusals never quote the value of an option, because it may be a secret.
 */
final class TraefikMiddlewares {
    /** Receives each middleware that has no translation. */
    interface Refusals {
        void add(String middleware, String reason);
    }

    private static final String FORWARD_PASSWORD = "auth.forward-password";
    private static final String REALM = "auth.realm";

    private final Refusals refusals;
    private final List<Map<String, String>> protection = new ArrayList<>();
    private final List<Map<String, String>> rewrites = new ArrayList<>();
    private final List<Map<String, String>> mapped = new ArrayList<>();
    private final TraefikHeaders headers = new TraefikHeaders();
    private int entryPointProtections;
    private boolean mappedProtection;
    private boolean compresses;
    private boolean redirects;
    private boolean permanent;

    TraefikMiddlewares(Refusals refusals) {
        this.refusals = refusals;
    }

    /**
     * Adds the router's next middleware.
     *
     * @param labels the labels below {@code traefik.http.middlewares.NAME}; not empty
     */
    void add(String name, Map<String, String> labels) {
        var all = new TraefikOptions(labels);
        String kind = all.left().iterator().next().split("\\.", -1)[0];
        var options = new TraefikOptions(all.below(kind + "."));
        all.ignore(kind, "true");
        String fault = switch (kind) {
            case "basicauth" -> addPassword(options);
            case "ipallowlist", "ipwhitelist" -> addAllowList(options);
            case "stripprefix" -> addRewrites(options);
            case "redirectscheme" -> addRedirect(options);
            case "compress" -> {
                compresses = true;
                options.ignore("excludedcontenttypes", "text/event-stream");
                yield "";
            }
            case "headers" -> {
                headers.add(options);
                yield "";
            }
            default -> {
                options.left().clear();
                yield " is not supported";
            }
        };

        for (String option : options.left()) {
            refusals.add(name, kind + "." + option + " is not supported");
        }
        if (!fault.isEmpty() && options.left().isEmpty()) {
            refusals.add(name, kind + fault);
        }
        for (String option : all.left()) {
            refusals.add(name, option + " is not valid, because a middleware must be of exactly one kind");
        }
    }

    /** Adds the operator's filters for a middleware. To keep their order, all up to the last restriction count as protection. */
    void addMapped(List<SettingsLayer.Filter> filters) {
        addConfigured(filters);
        mappedProtection |= filters.stream().anyMatch(DockerConfig::restricts);
    }

    /** Returns whether a middleware from {@code docker.middlewares} restricts access. */
    boolean hasMappedProtection() {
        return mappedProtection;
    }

    private void addConfigured(List<SettingsLayer.Filter> filters) {
        List<Map<String, String>> pending = new ArrayList<>();
        for (SettingsLayer.Filter filter : filters) {
            pending.add(labelsOf(filter));
            if (DockerConfig.restricts(filter)) {
                protection.addAll(pending);
                pending.clear();
            }
        }
        mapped.addAll(pending);
    }

    static Map<String, String> labelsOf(SettingsLayer.Filter filter) {
        Map<String, String> labels = new HashMap<>();
        ConfigJson.toJson(filter.written())
                .forEachEntry((key, value) -> labels.put(key, value.isValueNode() ? value.asText() : value.toString()));
        return labels;
    }

    /** Adds the filters of the router's entry point. Call this before adding any middleware. */
    void addEntryPoint(List<SettingsLayer.Filter> filters) {
        addConfigured(filters);
        entryPointProtections = protection.size();
    }

    boolean hasPrivateEntryPoint() {
        return entryPointProtections > 0;
    }

    void assumeRedirect() {
        permanent |= !redirects;
        redirects = true;
    }

    // The following methods return the rest of a refusal that begins with the middleware's kind, or an empty string.

    private String addPassword(TraefikOptions options) {
        String realm = options.text("realm").orElse("traefik");
        boolean forwardsPassword = !options.flag("removeheader");
        options.text("headerfield").ifPresent(headers::addUser);
        Map<String, String> users = new HashMap<>();
        for (String user : options.list("users")) {
            String[] parts = user.split(":", -1);
            if (parts.length != 2 || parts[1].isEmpty()) {
                return ".users must be a list of NAME:HASH, with each $ written as $$ in a Compose file";
            }
            users.put("auth.users." + parts[0], parts[1]);
        }
        if (users.isEmpty()) {
            return ".users is missing or empty";
        }
        Map<String, String> filter = new HashMap<>(users);
        filter.put(REALM, realm);
        filter.put(FORWARD_PASSWORD, Boolean.toString(forwardsPassword));
        protection.add(filter);
        return "";
    }

    private String addAllowList(TraefikOptions options) {
        options.ignore("ipstrategy.depth", "0");
        options.ignore("rejectstatuscode", "403");
        List<String> ranges = options.list("sourcerange");
        // Our filter also accepts names, which would turn a typing error into a DNS lookup.
        if (ranges.isEmpty()
                || ranges.stream().anyMatch(range -> NetworkTypes.network(range).isEmpty())) {
            return ".sourcerange must be a list of addresses and networks";
        }
        protection.add(Map.of("allow", String.join(",", ranges)));
        return "";
    }

    private String addRewrites(TraefikOptions options) {
        options.flag("forceslash");
        List<String> prefixes = new ArrayList<>();
        for (String prefix : options.list("prefixes")) {
            // Traefik strips the first prefix that matches, whereas our filter strips the longest.
            if (prefixes.stream().noneMatch(earlier -> prefix.startsWith(earlier.replaceFirst("/?$", "/")))) {
                prefixes.add(prefix);
            }
        }
        if (prefixes.isEmpty() || !rewrites.isEmpty()) {
            return prefixes.isEmpty() ? ".prefixes is missing or empty" : " is not supported after another stripprefix";
        }
        for (String prefix : prefixes) {
            // Traefik forwards a request for the prefix itself, which the last filter would redirect to PREFIX/.
            if (!prefix.endsWith("/")) {
                rewrites.add(Map.of(
                        "when.exact-paths",
                        prefix,
                        "rewrite.path",
                        "/",
                        "headers.request.set.X-Forwarded-Prefix",
                        TraefikHeaders.literal(prefix)));
            }
        }
        rewrites.add(Map.of("when.paths", String.join(",", prefixes), "rewrite.path", "/"));
        return "";
    }

    /** Adds no filter, because a load balancer with certificates redirects to HTTPS by itself. */
    private String addRedirect(TraefikOptions options) {
        // Only the first redirect of a router is ever sent.
        permanent |= options.flag("permanent") && !redirects;
        redirects = true;
        options.ignore("port", "443");
        return options.text("scheme").orElse("").equals("https") ? "" : ".scheme must be https";
    }

    /** Returns whether the router redirects to HTTPS, and has no protection of its own that skipping it would lose. */
    boolean redirects() {
        return redirects && protection.size() == entryPointProtections;
    }

    boolean hasRedirect() {
        return redirects;
    }

    boolean hasTemporaryRedirect() {
        return redirects && !permanent;
    }

    /** Returns whether one of the middlewares admits the same clients as {@code filter}. */
    boolean enforces(Map<String, String> filter) {
        return protection.stream().anyMatch(own -> withoutOptions(own).equals(withoutOptions(filter)));
    }

    private static Map<String, String> withoutOptions(Map<String, String> filter) {
        Map<String, String> rest = new HashMap<>(filter);
        rest.keySet().removeAll(List.of(REALM, FORWARD_PASSWORD));
        return rest;
    }

    /** Returns the filters that restrict access, in the order of their middlewares. */
    List<Map<String, String>> protection() {
        return protection;
    }

    /** Returns the filter, if any, that changes request headers. The application may trust these headers. */
    List<Map<String, String>> requestHeaders() {
        Map<String, String> labels = new HashMap<>();
        headers.filters().forEach(labels::putAll);
        labels.keySet().removeIf(label -> !label.startsWith("headers.request."));
        return labels.isEmpty() ? List.of() : List.of(labels);
    }

    /** Returns all filters, beginning with the {@link #protection}. */
    List<Map<String, String>> filters() {
        List<Map<String, String>> filters = new ArrayList<>(protection);
        filters.addAll(rewrites);
        filters.addAll(mapped);
        filters.addAll(headers.filters());
        if (compresses) {
            filters.add(Map.of("compress", "true"));
        }
        return filters;
    }
}
