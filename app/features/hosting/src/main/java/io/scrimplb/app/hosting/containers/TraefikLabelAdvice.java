package io.scrimplb.app.hosting.containers;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.hosting.catalogue.HostingProblem;
import io.scrimplb.app.hosting.containers.TraefikLabels.Router;
import io.scrimplb.app.hosting.containers.engine.Container;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.schema.Suggestion;
import io.scrimplb.io.Json;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Says what to write in place of one container's unsupported Traefik labels. No advice may admit a request that the label
 * kept out, or change the container's other routes. Each text continues a {@linkplain Translation#refusal refusal}.
 */
final class TraefikLabelAdvice {
    private static final List<String> KNOWN_ROUTER_KEYS = List.of(
            "middlewares", "entrypoints", "rule", "tls.options", "service", "priority", "tls.certresolver", "tls");

    /** For the unsupported keys of routers and services, the Scrimp label that serves the same purpose. */
    private static final Map<String, String> REPLACEMENTS = Map.of(
            "service", "port",
            "loadbalancer.server.weight", "weight",
            "loadbalancer.strategy", "balance");

    private static final String FOR_DIVERSION =
            "; it sends the requests to another server, which may be a login proxy. " + HostingProblem.diversionHint();

    /** Matches the parts of a rule for which a filter has a condition. */
    private static final Pattern CONDITION =
            Pattern.compile("(Headers?|Method|ClientIP|Path)\\(`([^`{*]+(?:`,\\s*`[^`{*]+)*+)`\\)");

    private static final Map<String, String> CONDITION_KEYS =
            Map.of("Method", "methods", "ClientIP", "clients", "Path", "exact-paths");

    private final Container container;

    /** The number of the filter that is proposed for each purpose. */
    private final Map<String, Integer> filterNumbers = new HashMap<>();

    TraefikLabelAdvice(Container container) {
        this.container = container;
    }

    /** Returns the advice for a label that we do not understand, and that may therefore restrict access. */
    static String forUnknown() {
        return "; it may restrict access, so correct it, or write its restriction as scrimp.password, scrimp.login or"
                + " scrimp.allow before you remove it";
    }

    String forRouter(String key, String value) {
        if (key.equals("service") && value.endsWith("@internal")) {
            return "; if this is Traefik's own container, stop it, or give it the label scrimp.enable=false";
        }
        if (key.equals("service") && !value.isEmpty()) {
            return FOR_DIVERSION;
        }
        if (key.equals("tls.options")) {
            return "; we cannot read these options. If they have no clientAuth, remove the label. Otherwise, use the"
                    + " label scrimp." + newFilter(key) + ".auth.client-ca";
        }
        return REPLACEMENTS.containsKey(key)
                ? Translation.replacement(REPLACEMENTS.get(key))
                : (key.endsWith(TraefikLabels.SET_TWICE) ? "" : Suggestion.hint(key, KNOWN_ROUTER_KEYS)) + forUnknown();
    }

    /** @param routers all routers of the container that become routes */
    String forService(String key, Router router, List<Router> routers) {
        if (TraefikLabels.DIVERTING_SERVICE_KEY.matcher(key).matches()) {
            return FOR_DIVERSION;
        }
        if (key.equals(TraefikLabels.TRANSPORT)) {
            return "; if the container has a self-signed certificate, add the label scrimp.backend-tls.insecure=true";
        }
        if (key.equals(TraefikLabels.PASS_HOST)) {
            ObjectNode filter = filterFor(router.rule(), routers);
            filter.putObject("rewrite").put("host", "HOST NAME");
            return Translation.replacement(newFilter(key + router.rule()) + "=" + filter)
                    + ", with the name that the application expects, such as localhost";
        }
        if (REPLACEMENTS.containsKey(key) || key.startsWith("loadbalancer.healthcheck")) {
            return Translation.replacement(REPLACEMENTS.getOrDefault(key, "health"));
        }
        return Suggestion.hint(key.replace("loadbalancer.", ""), List.of("server.port", "server.scheme"))
                + (TraefikLabels.OPEN_SERVICE_KEY.matcher(key).matches() ? "; correct or remove it" : forUnknown());
    }

    /**
     * Returns the advice for all labels of a protocol. It always has an allow list, because we know neither the middlewares
     * nor who could reach the entry point.
     *
     * @param protocol tcp or udp
     */
    String forPort(String protocol, boolean hasWebsites) {
        String replacement = hasWebsites
                ? "run 'scrimp add NAME=" + QuotedText.forShell("PORT/" + protocol + "@PUBLIC_PORT") + " --container "
                        + QuotedText.forShell(container.name()) + " --allow ADDRESS/BITS'"
                : "set scrimp.protocol=" + protocol + ", scrimp.listen-port and scrimp.allow";
        return "; remove the traefik." + protocol + " labels, and " + replacement
                + ", allowing only the clients that Traefik admitted";
    }

    /**
     * Returns the advice for a rule that cannot become routes.
     *
     * @param siblings the container's routers that become routes, and may get the requests that the rule excludes
     * @param hasSameService whether a sibling leads to the same service as the router of this rule
     * @param restricted whether the router's middlewares or entry points may restrict access
     */
    String forRule(String rule, List<Router> siblings, Predicate<Router> hasSameService, boolean restricted) {
        if (TraefikRule.usesOnly(rule, "Host|HostRegexp|PathPrefix")) {
            return "; write it with Host and PathPrefix, in several routers if necessary, or use the label scrimp.domains,"
                    + " with scrimp.paths if it has paths";
        }
        ObjectNode condition = Json.object();
        List<String> rest = new ArrayList<>();
        for (String part : rule.split("&&", -1)) {
            if (!addCondition(part.strip(), condition)) {
                rest.add(part.strip());
            }
        }
        String plain = String.join(" && ", rest);
        // Beside an alternative, a condition may apply to only some of the routes.
        Optional<TraefikRule> routes = TraefikRule.parse(plain).filter(parsed -> !plain.contains("||"));
        if (routes.isEmpty() || condition.isEmpty()) {
            return "; it may restrict access, so first refuse the requests that it excludes, with a filter that has"
                    + " respond: 404 and a condition: unless for what the rule requires, or when for what follows a !."
                    + " Then write the rule with only Host and PathPrefix. The filter applies to all routers of this"
                    + " container, so leave out a path for which one of them has a PathPrefix";
        }
        String blank = condition.has("headers") ? ". Put the value of the header between the empty quotes" : "";
        List<Router> covering = siblings.stream()
                .filter(sibling -> routes.get().hasRouteWithin(sibling.rule()))
                .toList();
        if (!covering.isEmpty()) {
            condition.setAll(conditionOf(routes.get()));
            if (!covering.stream().allMatch(hasSameService)) {
                ObjectNode refusal = Json.object().set("when", condition);
                return "; it keeps its requests from the service of another router, so add the label scrimp."
                        + newFilter(rule) + "=" + refusal.put("respond", 404)
                        + " before you remove it. To serve those requests, give them a domain or a PathPrefix of their own"
                        + blank;
            }
            return "; another router gets the remaining requests, so remove this one. If it lets requests skip a login,"
                    + " write that middleware in docker.middlewares, and add \"unless\": " + condition
                    + " to its filter"
                    + (restricted
                            ? ". If its own middlewares or entry points restrict access, first write them as a filter that has this condition as \"when\""
                            : "")
                    + blank;
        }
        String narrowest = withExactPathsAsPrefixes(plain, condition);
        ObjectNode filter = filterFor(TraefikRule.parse(narrowest).orElseThrow(), siblings);
        filter.withArrayProperty("unless").add(condition);
        return "; add the label scrimp." + newFilter(rule) + "=" + filter.put("respond", 404)
                + " and then change the rule to " + narrowest
                + ". The other requests for these addresses then get 404, even if another container serves them now"
                + blank;
    }

    /** Narrows a supported rule, so that it leaves the other paths of its domains to other routers and containers. */
    private static String withExactPathsAsPrefixes(String rule, ObjectNode condition) {
        String narrower = condition
                .path("exact-paths")
                .valueStream()
                .map(JsonNode::asText)
                .collect(Collectors.joining("`,`", rule + " && PathPrefix(`", "`)"));
        return TraefikRule.parse(narrower).isPresent() ? narrower : rule;
    }

    /** Adds a part of a rule to a condition, and returns whether that was possible. */
    private static boolean addCondition(String part, ObjectNode condition) {
        Matcher matcher = CONDITION.matcher(part);
        if (!matcher.matches()) {
            return false;
        }
        List<String> values = List.of(matcher.group(2).split("`,\\s*`", -1));
        String key = CONDITION_KEYS.get(matcher.group(1));
        if (key == null) {
            // The value may be a secret. An empty one is invalid, whereas a stranger could send a placeholder.
            condition.withObjectProperty("headers").put(values.get(0), "");
        } else if (condition.has(key)) {
            return false;
        } else {
            values.forEach(condition.putArray(key)::add);
        }
        return true;
    }

    /** Begins a filter for the requests of one rule. The container's own labels apply to all its routers. */
    private static ObjectNode filterFor(TraefikRule rule, List<Router> routers) {
        ObjectNode filter = Json.object().set("when", conditionOf(rule));
        routers.stream()
                .map(Router::rule)
                .filter(other -> other.hasRouteWithin(rule) && !rule.hasRouteWithin(other))
                .distinct()
                .forEach(other -> filter.withArrayProperty("unless").add(conditionOf(other)));
        return filter;
    }

    private static ObjectNode conditionOf(TraefikRule rule) {
        ObjectNode condition = Json.object();
        rule.domains().forEach(domain -> condition.withArrayProperty("domains").add(domain));
        if (condition.isEmpty() || !rule.paths().contains("/")) {
            rule.paths().forEach(condition.putArray("paths")::add);
        }
        return condition;
    }

    /** Returns the key of a filter that neither the container nor any other advice uses. */
    private String newFilter(String purpose) {
        int highest = container.labels().keySet().stream()
                .flatMap(label -> ContainerLabels.FILTER_NUMBER.matcher(label).results())
                .mapToInt(number -> Integer.parseInt(number.group(1)))
                .max()
                .orElse(-1);
        filterNumbers.putIfAbsent(purpose, highest + 1 + filterNumbers.size());
        return "filters." + filterNumbers.get(purpose);
    }
}
