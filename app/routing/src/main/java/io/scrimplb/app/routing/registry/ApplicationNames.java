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
 * Determines the name under which an announced application is registered. Settings, versions and metrics are keyed by
 * this name, so different owners must get different names.
 *
 * <p>Unqualified names such as {@code blog} belong to the operator. A tenant's name is qualified with a domain or port
 * that its token must allow, as in {@code blog@blog.example.com} or {@code db@:5432}. The two maps define exceptions
 * that may use an unqualified name.
 *
 * <p>The name depends only on the announcement and the configuration, so all load balancers agree on it.
 *
 * @param owners the tenant to which an operator has assigned each unqualified name
 * @param scaled for each application name, the domains in the tokens that the orchestrator issues to that application's
 *     backends
 */
public record ApplicationNames(Map<String, ApplicationOwner> owners, Map<String, Set<String>> scaled) {
    /**
     * The naming rules without exceptions: every tenant's application gets a qualified name, such as {@code
     * blog@example.com}.
     */
    static final ApplicationNames NONE = new ApplicationNames(Map.of(), Map.of());

    private static final Comparator<String> SHORTEST =
            Comparator.comparingInt(String::length).thenComparing(Comparator.naturalOrder());

    public ApplicationNames {
        owners = Map.copyOf(owners);
        scaled = Map.copyOf(scaled);
    }

    /**
     * Returns the name of a tenant's application.
     *
     * @param rights the tenant's rights
     * @param routes the application's routes that the tenant is allowed to use
     * @param defaultPort the port that is omitted from names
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
        // If the part after the @ is too long or is an IPv6 address, replace it with two colons and a hash. The result
        // cannot collide with another name, because no domain or port qualifier starts with two colons.
        return ApplicationRules.isQualifiedName(qualified)
                ? qualified
                : name + "@::" + UUID.nameUUIDFromBytes(place.getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Returns whether a tenant is the one that the operator means by an {@code owner} setting. The setting identifies a
     * tenant by a domain or port, which must appear in the tenant's {@code routes}.
     *
     * <p>A domain alone does not identify a tenant whose token allows every domain. Such a tenant must also use the
     * port from the setting, or the default port if the setting has none.
     */
    private static boolean isOwner(ApplicationOwner owner, Claims rights, RouteSet routes, int defaultPort) {
        boolean atPort = owner.port()
                .map(port -> port == routes.port())
                .orElse(routes.port() == defaultPort || !rights.allowsDomain(Claims.ANY_DOMAIN));
        // If the owner setting names only a port, the tenant's routes must cover that whole port. Merely using the port
        // does not identify a tenant, because several tenants can share a port with different domains.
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
     * Returns the part of a tenant's application name that follows the at sign. The shortest host is used, so that
     * reordering the hosts or adding a {@code www.} host does not change the name.
     */
    private static String place(Collection<String> hosts, int port, int defaultPort) {
        if (hosts.isEmpty() || takesWholePort(hosts)) {
            return ":" + port;
        }
        String host = hosts.stream().min(SHORTEST).orElseThrow();
        return (host.startsWith("*") ? host.substring(1) : host) + (port == defaultPort ? "" : ":" + port);
    }

    /** Returns whether a name is the qualified name of a tenant's application. */
    static boolean isQualified(String name) {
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
     * Returns what an operator must write in the {@code owner} setting to give a tenant's application its plain name.
     * For example, the value {@code example.com} turns {@code blog@example.com} into {@code blog}.
     */
    static String ownerOf(String qualified) {
        String place = qualified.substring(qualified.indexOf('@') + 1);
        return place.startsWith("::") ? "DOMAIN" : place;
    }
}
