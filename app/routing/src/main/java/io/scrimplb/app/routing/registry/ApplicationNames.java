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
 * Assigns application names that cannot collide between tenants. This matters because settings, versions and metrics
 * are keyed by name. All load balancers compute the same names.
 *
 * <p>The operator's applications get plain names, such as {@code blog}. A tenant's application gets a domain or port as
 * a suffix, as in {@code blog@example.com} or {@code db@:5432}, unless it matches an entry in one of the two maps.
 *
 * @param owners maps a plain name to the tenant for which the operator has reserved it
 * @param scaled maps the plain name of an autoscaled application to a set of domains. A backend gets that name if its
 *     join token allows exactly those domains
 */
public record ApplicationNames(Map<String, ApplicationOwner> owners, Map<String, Set<String>> scaled) {
    /** An instance with no reserved names and no autoscaled applications. */
    static final ApplicationNames NONE = new ApplicationNames(Map.of(), Map.of());

    private static final Comparator<String> SHORTEST =
            Comparator.comparingInt(String::length).thenComparing(Comparator.naturalOrder());

    public ApplicationNames {
        owners = Map.copyOf(owners);
        scaled = Map.copyOf(scaled);
    }

    /**
     * Returns the name under which a tenant's application is registered. Tenants may choose the same name, so a suffix
     * normally says where the application is served, as in {@code shop@example.com}. There is no suffix if the name is
     * reserved for this tenant or the application is autoscaled.
     *
     * @param rights the tenant's rights
     * @param routes those of the application's routes that the tenant is allowed to use
     * @param defaultPort the port that is omitted from the suffix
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
        // A suffix that is too long or is an IPv6 address would make the name invalid, so replace it with a hash:
        // "name@::hash". No other suffix starts with "::", so this cannot collide with an unhashed name.
        return ApplicationRules.isQualifiedName(qualified)
                ? qualified
                : name + "@::" + UUID.nameUUIDFromBytes(place.getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Returns whether a tenant matches an application's {@code owner} setting. For example, {@code "example.com:8443"}
     * matches a tenant that serves that domain on that port.
     *
     * <p>If the setting has no port, a tenant whose token is limited to certain domains may use any port, whereas a
     * tenant whose token allows every domain must use the default port.
     */
    private static boolean isOwner(ApplicationOwner owner, Claims rights, RouteSet routes, int defaultPort) {
        boolean atPort = owner.port()
                .map(port -> port == routes.port())
                .orElse(routes.port() == defaultPort || !rights.allowsDomain(Claims.ANY_DOMAIN));
        // An owner setting without a domain, such as ":5432", matches only a tenant whose routes cover all traffic on
        // that port. Serving some domains there does not identify a tenant, because several tenants can share a port
        // that way.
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

    /**
     * Computes the suffix of a tenant's application name, such as {@code example.com} in {@code blog@example.com}. The
     * shortest host is used, so that reordering the hosts or adding a {@code www.} host does not change the name.
     */
    private static String place(Collection<String> hosts, int port, int defaultPort) {
        if (hosts.isEmpty() || takesWholePort(hosts)) {
            return ":" + port;
        }
        String host = hosts.stream().min(SHORTEST).orElseThrow();
        return (host.startsWith("*") ? host.substring(1) : host) + (port == defaultPort ? "" : ":" + port);
    }

    /** Returns whether a name is the qualified name of a tenant's application. */
    public static boolean isQualified(String name) {
        return name.indexOf('@') >= 0;
    }

    /**
     * Returns instructions that tell an operator how to give a tenant's application its unqualified name, such as
     * {@code blog} instead of {@code blog@example.com}.
     */
    public static String howToGive(String qualified) {
        return "set \"owner\": \"" + ownerOf(qualified) + "\" in applications/" + UpstreamSpec.localName(qualified);
    }

    /**
     * Returns the {@code owner} setting that corresponds to a qualified application name. For {@code blog@example.com},
     * the result is {@code example.com}.
     */
    static String ownerOf(String qualified) {
        String place = qualified.substring(qualified.indexOf('@') + 1);
        return place.startsWith("::") ? "DOMAIN" : place;
    }
}
