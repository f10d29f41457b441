package io.scrimplb.app.routing.planner;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.membership.Claims;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The hosts of protected definitions that the planner does not get to see. Without a plan, {@link Inheritance} cannot
 * pass their protection on, so whatever might inherit it must not be served. This class judges by hosts alone, and
 * therefore finds more applications than would inherit, but needs little memory.
 */
public final class ProtectedHosts {
    private final ApplicationDefaults defaults;
    private final Set<String> hosts = new HashSet<>();

    /** The hosts, and the wildcards that cover them. */
    private final Set<String> covering = new HashSet<>();

    ProtectedHosts(ApplicationDefaults defaults) {
        this.defaults = defaults;
    }

    /** Returns the hosts of those applications of one source that are protected. */
    public static Set<String> among(Iterable<Application> applications, Source source, ApplicationDefaults defaults) {
        var found = new ProtectedHosts(defaults);
        applications.forEach(application -> found.add(new Definition(application, source)));
        return Set.copyOf(found.hosts);
    }

    /** Returns whether a definition has access filters. One that its source could not read may have some. */
    boolean isProtected(Definition definition) {
        Application application = definition.application();
        return application.isClosed()
                || !Admission.accessHashes(application, defaults).isEmpty();
    }

    /** Adds the hosts of a definition, if it is protected. */
    void add(Definition definition) {
        if (isProtected(definition)) {
            hostsOf(definition).forEach(this::add);
        }
    }

    void add(String host) {
        hosts.add(host);
        covering.addAll(RouteAssignment.covering(host));
    }

    /** Returns the names of the given applications that might inherit from these hosts, directly or through each other. */
    Set<String> findHeirs(Map<String, List<Definition>> applications) {
        Set<String> heirs = new HashSet<>();
        for (int known = 0; hosts.size() > known; ) {
            known = hosts.size();
            applications.forEach((name, definitions) -> {
                if (definitions.stream().anyMatch(this::mayInherit) && heirs.add(name)) {
                    definitions.forEach(this::add);
                }
            });
        }
        return heirs;
    }

    /** A wildcard passes its protection only to the paths of the hosts that it covers, and not to their roots. */
    private boolean mayInherit(Definition definition) {
        boolean hasPaths = definition.application().paths().stream().anyMatch(path -> !path.equals("/"));
        return hostsOf(definition)
                .anyMatch(host -> covering.contains(host)
                        || (hasPaths && !Collections.disjoint(hosts, RouteAssignment.covering(host))));
    }

    private static Stream<String> hostsOf(Definition definition) {
        Application application = definition.application();
        if (application.protocol().takesWholePort()) {
            return Stream.empty();
        }
        return (application.domains().isEmpty() ? Stream.of(Claims.ANY_DOMAIN) : application.domains().stream())
                .filter(definition.source().claims()::allowsDomain);
    }
}
