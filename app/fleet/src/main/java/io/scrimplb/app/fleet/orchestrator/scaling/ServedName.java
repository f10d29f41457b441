package io.scrimplb.app.fleet.orchestrator.scaling;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.scrimplb.app.routing.control.ListenerStatus;
import io.scrimplb.app.routing.status.AdminStatus;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A name for which a load balancer shows a certificate of its own.
 *
 * @param host in lower case; may begin with {@code *.}
 */
record ServedName(String host, int port) {
    /** For one load balancer. So many of the longest names fit into a message. */
    static final int MAX_NAMES = 200;

    /** What TLS takes as a part of a name. */
    private static final String LABEL = "[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?";

    /** As the status shows a route for HTTP. Clients send no name for {@code *} and for addresses. */
    private static final Pattern ROUTE = Pattern.compile(
            ":([0-9]{1,5}) (?![0-9.]+/)(?=[^/]{1,253}/)((?:\\*\\.)?" + LABEL + "(?:\\." + LABEL + ")*)/.*");

    /** The first ones in the alphabet, at the ports that are open and speak https. */
    static List<ServedName> of(AdminStatus status) {
        Set<String> ports = status.listeners().stream()
                .filter(listener -> listener.bound() && listener.protocol().equals("https"))
                .map(ListenerStatus::name)
                .collect(Collectors.toSet());
        return parse(status.applications().stream().flatMap(application -> application.routes().stream()))
                .filter(name -> ports.contains(Integer.toString(name.port())))
                .distinct()
                .sorted(Comparator.comparing(ServedName::host).thenComparingInt(ServedName::port))
                .limit(MAX_NAMES)
                .toList();
    }

    static ArrayNode toJson(List<ServedName> names) {
        ArrayNode json = JsonNodeFactory.instance.arrayNode();
        names.forEach(name -> json.add(":" + name.port() + " " + name.host() + "/"));
        return json;
    }

    /** Leaves out what is no name. */
    static List<ServedName> listOf(JsonNode json) {
        return parse(json.valueStream().map(JsonNode::asText)).limit(MAX_NAMES).toList();
    }

    private static Stream<ServedName> parse(Stream<String> routes) {
        return routes.map(ROUTE::matcher)
                .filter(Matcher::matches)
                .map(route -> new ServedName(route.group(2), Integer.parseInt(route.group(1))))
                .filter(name -> name.port() <= 65_535);
    }

    /** A name that a client could ask for. */
    String example() {
        return host.replace("*", "any-name");
    }

    @Override
    public String toString() {
        return host + ":" + port;
    }
}
