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
 * Gives each announced application a name that no other tenant can use. This matters because settings, versions and
 * metrics are keyed by name.
 *
 * <p>Plain names such as {@code blog} belong to the operator. A tenant's application gets its domain or port appended,
 * as in {@code blog@blog.example.com} or {@code db@:5432}. The tenant's token must allow that domain or port.
 *
 * <p>The name depends only on the announcement and the configuration, so all load balancers agree on it.
 *
 * @param owners the plain names that the operator has handed over, each with the tenant that may use it
 * @param scaled the applications that the orchestrator scales, which also keep their plain names. Each value lists the
 *     domains in the join tokens of that application's backends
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
     * Returns whether the tenant with {@code rights} matches an application's {@code owner} setting. For example,
     * {@code "owner": "example.com"} matches a tenant whose {@code routes} include that domain.
     *
     * <p>A token that allows every domain would match too easily. Its holder must therefore also use the port in the
     * setting, or the default port if the setting has none.
     */
    private static boolean isOwner(ApplicationOwner owner, Claims rights, RouteSet routes, int defaultPort) {
        boolean atPort = owner.port()
                .map(port -> port == routes.port())
                .orElse(routes.port() == defaultPort || !rights.allowsDomain(Claims.ANY_DOMAIN));
        // If the setting names only a port, require the tenant to have the whole port. Several tenants can share a port
        // with different domains, so merely using it proves nothing.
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
     * Returns what an operator must write in the {@code owner} setting to give a tenant's application its plain name.
     * For example, the value {@code example.com} turns {@code blog@example.com} into {@code blog}.
     */
    static String ownerOf(String qualified) {
        String place = qualified.substring(qualified.indexOf('@') + 1);
        return place.startsWith("::") ? "DOMAIN" : place;
    }
}
