package io.scrimplb.app.routing.registry;

import io.scrimplb.app.model.application.ApplicationOwner;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.Branch;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.wire.ApplicationRules;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Comparator;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

/**
 * Decides what an announced application is called. Settings, versions and metrics all go by that name, so it is what binds them
 * to an owner.
 *
 * <p>Plain names are the operator's. A tenant's application gets a qualified name, with a domain or port that its token allows:
 * {@code blog@blog.example.com}, {@code blog@blog.example.com:8443} or {@code db@:5432}. Nobody can take such a name without a
 * token for that place. The name depends only on the announcement and the configuration, so all load balancers agree, whoever
 * came first and whatever they remember.
 *
 * @param owners tenants to which operators have given plain names, by name
 * @param scaled the domains in the tokens that the orchestrator gives to new backends, by application. These get the plain name
 */
public record ApplicationNames(Map<String, ApplicationOwner> owners, Map<String, Set<String>> scaled) {
    /** No tenant has a plain name. */
    static final ApplicationNames NONE = new ApplicationNames(Map.of(), Map.of());

    private static final Comparator<String> SHORTEST =
            Comparator.comparingInt(String::length).thenComparing(Comparator.naturalOrder());

    public ApplicationNames {
        owners = Map.copyOf(owners);
        scaled = Map.copyOf(scaled);
    }

    /**
     * @param rights of a tenant
     * @param routes those of the application that the tenant may have
     * @param defaultPort the port that needs no mention
     */
    String ofTenant(Application application, Claims rights, RouteSet routes, int defaultPort) {
        String name = UpstreamSpec.localName(application.name());
        ApplicationOwner owner = owners.get(name);
        if ((owner != null && isOwner(owner, rights, routes, defaultPort)) || isScaled(application, rights)) {
            return name;
        }
        String place = routes.isEmpty()
                ? place(
                        rights.domains(),
                        rights.namesPorts() && !rights.allowsPort(defaultPort)
                                ? rights.ports().get(0).first()
                                : defaultPort,
                        defaultPort)
                : place(routes.hosts(), routes.port(), defaultPort);
        String qualified = name + '@' + place;
        // A place may be too long, or an IPv6 address. No other place begins with two colons.
        return ApplicationRules.isQualifiedName(qualified)
                ? qualified
                : name + "@::" + UUID.nameUUIDFromBytes(place.getBytes(StandardCharsets.UTF_8));
    }

    /** A token that is limited only to ports allows every domain there. So it owns a domain only with the port. */
    private static boolean isOwner(ApplicationOwner owner, Claims rights, RouteSet routes, int defaultPort) {
        boolean atPort = owner.port()
                .map(port -> port == routes.port())
                .orElse(routes.port() == defaultPort || !rights.allowsDomain(Claims.ANY_DOMAIN));
        // Every tenant may use a port for its own domains. So a port alone means all of it.
        return atPort && owner.domain().map(routes.hosts()::contains).orElseGet(() -> takesWholePort(routes.hosts()));
    }

    private boolean isScaled(Application application, Claims rights) {
        Branch branch = application.branch();
        return branch == null
                && !rights.namesPorts()
                && Set.copyOf(rights.domains()).equals(scaled.get(application.name()));
    }

    private static boolean takesWholePort(Collection<String> hosts) {
        return hosts.contains(RouteSet.NO_HOST) || hosts.contains(Claims.ANY_DOMAIN);
    }

    /** The shortest host, so that neither the order nor an additional {@code www.} changes the name. */
    private static String place(Collection<String> hosts, int port, int defaultPort) {
        if (hosts.isEmpty() || takesWholePort(hosts)) {
            return ":" + port;
        }
        String host = hosts.stream().min(SHORTEST).orElseThrow();
        return (host.startsWith("*") ? host.substring(1) : host) + (port == defaultPort ? "" : ":" + port);
    }

    /** Whether a tenant's application is called so. */
    static boolean isQualified(String name) {
        return name.indexOf('@') >= 0;
    }

    /** What an operator has to do so that the application with a qualified name gets the plain one. */
    public static String howToGive(String qualified) {
        return "set \"owner\": \"" + ownerOf(qualified) + "\" in applications/" + UpstreamSpec.localName(qualified);
    }

    /** Returns the value of the setting {@code owner} that gives a tenant's application its plain name. */
    static String ownerOf(String qualified) {
        String place = qualified.substring(qualified.indexOf('@') + 1);
        return place.startsWith("::") ? "DOMAIN" : place;
    }
}
