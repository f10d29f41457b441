package io.scrimplb.app.hosting.containers;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;

/** Combines the {@code headers} middlewares of one Traefik router into filters. */
final class TraefikHeaders {
    private static final String CUSTOM_REQUEST = "customrequestheaders.";
    private static final String CUSTOM_RESPONSE = "customresponseheaders.";
    private static final String SET = "headers.response.set.";
    private static final Pattern INITIAL = Pattern.compile("\\b[a-z]");

    /** The options whose value becomes the value of a response header. */
    private static final Map<String, String> VALUES = Map.of(
            "customframeoptionsvalue", "x-frame-options",
            "custombrowserxssvalue", "x-xss-protection",
            "contentsecuritypolicy", "content-security-policy",
            "contentsecuritypolicyreportonly", "content-security-policy-report-only",
            "referrerpolicy", "referrer-policy",
            "permissionspolicy", "permissions-policy",
            "featurepolicy", "feature-policy");

    /** The options that turn on a fixed response header. */
    private static final Map<String, Map<String, String>> SWITCHES = Map.of(
            "framedeny", Map.of("x-frame-options", "DENY"),
            "contenttypenosniff", Map.of("x-content-type-options", "nosniff"),
            "browserxssfilter", Map.of("x-xss-protection", "1; mode=block"));

    // The keys are in lower case. An empty value removes the header.
    private final Map<String, String> request = new TreeMap<>();
    private final Map<String, String> response = new TreeMap<>();

    private final List<Map<String, String>> cors = new ArrayList<>();

    /** Adds the router's next middleware, and takes the supported options out of {@code options}. */
    void add(TraefikOptions options) {
        // The load balancer reports the scheme and redirects to HTTPS by itself.
        options.ignore(CUSTOM_REQUEST + "x-forwarded-proto", "https");
        options.ignore("sslproxyheaders.x-forwarded-proto", "https");
        options.ignore("isdevelopment", "false");
        options.flag("sslredirect");
        options.flag("sslforcehost");
        options.text("sslhost");
        options.below(CUSTOM_REQUEST).forEach((name, value) -> request.put(name, literal(value)));

        Map<String, String> headers = options.below(CUSTOM_RESPONSE);
        SWITCHES.forEach((option, header) -> headers.putAll(options.flag(option) ? header : Map.of()));
        VALUES.forEach((option, name) -> options.text(option).ifPresent(value -> headers.put(name, value)));
        // We always send the header. Browsers ignore it on plain HTTP (RFC 6797, 8.1).
        options.flag("forcestsheader");
        String scope = (options.flag("stsincludesubdomains") ? "; includeSubDomains" : "")
                + (options.flag("stspreload") ? "; preload" : "");
        options.text("stsseconds")
                .filter(seconds -> !seconds.equals("0"))
                .ifPresent(seconds -> headers.put("strict-transport-security", "max-age=" + seconds + scope));
        // A response passes Traefik's middlewares in reverse order, so the first one wins.
        headers.forEach((name, value) -> response.putIfAbsent(name, literal(value)));
        if (cors.isEmpty() && options.left().stream().anyMatch(option -> option.startsWith("accesscontrol"))) {
            addCors(options);
        }
        if (options.flag("addvaryheader")) {
            cors.add(Map.of("headers.response.add.Vary", "Origin"));
        }
    }

    /** Sends the name of the authenticated user in a request header. */
    void addUser(String name) {
        request.put(name.toLowerCase(Locale.ROOT), "{user}");
    }

    private void addCors(TraefikOptions options) {
        for (String origin : options.list("accesscontrolalloworiginlist")) {
            if (origin.equals("*")) {
                response.putIfAbsent("access-control-allow-origin", origin);
            } else if (!origin.contains("*")) {
                // Traefik compares origins literally, so one that contains an asterisk never matches.
                cors.add(Map.of("when.headers.Origin", origin, SET + "Access-Control-Allow-Origin", literal(origin)));
            }
        }
        if (options.flag("accesscontrolallowcredentials")) {
            response.putIfAbsent("access-control-allow-credentials", "true");
        }
        putList(response, "access-control-expose-headers", options.list("accesscontrolexposeheaders"));
        Map<String, String> preflight = new HashMap<>(Map.of(
                "when.methods", "OPTIONS",
                "when.headers.Origin", "*",
                "when.headers.Access-Control-Request-Method", "*",
                "respond", "200"));
        putList(preflight, SET + "Access-Control-Allow-Methods", options.list("accesscontrolallowmethods"));
        putList(preflight, SET + "Access-Control-Allow-Headers", options.list("accesscontrolallowheaders"));
        preflight.put(
                SET + "Access-Control-Max-Age",
                options.text("accesscontrolmaxage").orElse("0"));
        cors.add(preflight);
    }

    private static void putList(Map<String, String> to, String key, List<String> values) {
        if (!values.isEmpty()) {
            to.putIfAbsent(key, literal(String.join(",", values)));
        }
    }

    /** Returns the labels of each filter. */
    List<Map<String, String>> filters() {
        Map<String, String> labels = new HashMap<>();
        Map.of("headers.request.", request, "headers.response.", response)
                .forEach((prefix, headers) -> headers.forEach((lowerCase, value) -> {
                    String name = INITIAL.matcher(lowerCase)
                            .replaceAll(initial -> initial.group().toUpperCase(Locale.ROOT));
                    if (value.isEmpty()) {
                        labels.merge(prefix + "remove", name, (earlier, next) -> earlier + "," + next);
                    } else {
                        labels.put(prefix + "set." + name, value);
                    }
                }));
        List<Map<String, String>> filters = new ArrayList<>(labels.isEmpty() ? List.of() : List.of(labels));
        filters.addAll(cors);
        return filters;
    }

    /** Escapes the characters that could begin a placeholder, which Traefik's header values do not have. */
    static String literal(String value) {
        return value.replaceAll("[$%{]", "\\\\$0");
    }
}
