package io.scrimplb.app.fleet.orchestrator.scaling;

import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.routing.control.ListenerStatus;
import io.scrimplb.app.routing.status.AdminStatus;
import io.scrimplb.seed.io.JsonBinding.SkipInvalid;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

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

    private static final int MAX_HOST_LENGTH = 253;

    /** Matches the hosts that a client can name in a TLS handshake, which excludes {@code *} and IP addresses. */
    private static final Pattern HOST = Pattern.compile("(?![0-9.]+$)(?:\\*\\.)?" + LABEL + "(?:\\." + LABEL + ")*");

    /** The first ones in the alphabet, at the ports that are open and speak https. */
    static List<ServedName> of(AdminStatus status) {
        Set<String> ports = status.listeners().stream()
                .filter(listener -> listener.bound() && listener.protocol().equals("https"))
                .map(ListenerStatus::name)
                .collect(Collectors.toSet());
        return status.applications().stream()
                .flatMap(application -> application.routes().stream())
                .filter(route -> route.kind() == Route.Kind.HTTP)
                .map(route -> new ServedName(route.host(), route.port()))
                .filter(ServedName::isValid)
                .filter(name -> ports.contains(Integer.toString(name.port())))
                .distinct()
                .sorted(Comparator.comparing(ServedName::host).thenComparingInt(ServedName::port))
                .limit(MAX_NAMES)
                .toList();
    }

    /** The message with the names of a load balancer. Invalid names, and those beyond the limit, are left out. */
    record Listing(@SkipInvalid List<ServedName> names) {
        Listing {
            names = names.stream().filter(ServedName::isValid).limit(MAX_NAMES).toList();
        }
    }

    private boolean isValid() {
        return port >= 0
                && port <= 65_535
                && host.length() <= MAX_HOST_LENGTH
                && HOST.matcher(host).matches();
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
