package io.scrimplb.app.fleet.orchestrator.scaling;

import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.routing.control.ListenerStatus;
import io.scrimplb.app.routing.status.Status;
import io.scrimplb.seed.io.JsonBinding.SkipInvalid;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A host and port that a load balancer serves over HTTPS. The orchestrator checks the certificate presented there.
 *
 * @param host the lower-case host name, which may begin with {@code *.}
 */
record ServedName(String host, int port) {
    /** Maximum number of names per load balancer. The limit ensures that the list always fits in one message. */
    static final int MAX_NAMES = 200;

    /** Matches one label of a TLS server name. */
    private static final String LABEL = "[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?";

    private static final int MAX_HOST_LENGTH = 253;

    /**
     * Matches a host name such as {@code example.com} or {@code *.example.com}. IP addresses and the catch-all host
     * {@code *} do not match, because they cannot be sent as a TLS server name.
     */
    private static final Pattern HOST = Pattern.compile("(?![0-9.]+$)(?:\\*\\.)?" + LABEL + "(?:\\." + LABEL + ")*");

    /** Returns the names served on open HTTPS ports, in alphabetical order and limited to {@code MAX_NAMES}. */
    static List<ServedName> of(Status status) {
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

    /**
     * The message in which a load balancer lists the host names that it serves over HTTPS. Invalid names, and any
     * beyond {@code MAX_NAMES}, are dropped.
     */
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

    /** Returns a concrete host name, with any wildcard replaced by a sample label. */
    String example() {
        return host.replace("*", "any-name");
    }

    @Override
    public String toString() {
        return host + ":" + port;
    }
}
