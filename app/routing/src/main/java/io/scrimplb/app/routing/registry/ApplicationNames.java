package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.config.SharedConfig;
import io.scrimplb.app.model.application.ApplicationOwner;
import io.scrimplb.app.model.schema.BadValueException;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.Branch;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.wire.ApplicationRules;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

/**
 * Gives each application a name that is unique in the cluster and the same on every load balancer.
 *
 * <p>Two tenants may both call their application {@code blog}, but must not share settings or metrics. A tenant's
 * application therefore normally gets a suffix, as in {@code blog@example.com}. The operator's applications get no
 * suffix.
 *
 * @param owners the names that particular tenants may use without a suffix
 * @param scaled the domains of each autoscaled application. A backend may use the application's name if its join token
 *     allows exactly these domains
 * @param configured the qualified names for which the operator has set settings or maintenance
 */
public record ApplicationNames(
        Map<String, ApplicationOwner> owners, Map<String, Set<String>> scaled, Set<String> configured) {
    /** An instance with no reserved names and no autoscaled applications. */
    static final ApplicationNames NONE = new ApplicationNames(Map.of(), Map.of(), Set.of());

    private static final Comparator<String> SHORTEST =
            Comparator.comparingInt(String::length).thenComparing(Comparator.naturalOrder());

    public ApplicationNames {
        owners = Map.copyOf(owners);
        scaled = Map.copyOf(scaled);
        configured = Set.copyOf(configured);
    }

    public static ApplicationNames of(SharedConfig shared, Map<String, Set<String>> scaled) {
        Set<String> configured = new HashSet<>();
        for (String name : shared.applications().keySet()) {
            SharedConfig.ApplicationOverride override = shared.application(name);
            if (isQualified(name)
                    && (!override.settings().isEmpty() || override.maintenance().isPresent())) {
                configured.add(name);
            }
        }
        return new ApplicationNames(shared.owners(), scaled, configured);
    }

    /**
     * Returns the unique name of a tenant's application, such as {@code shop@example.com}. Reserved names and
     * autoscaled applications get no suffix.
     *
     * @param rights the tenant's rights
     * @param routes the application's permitted routes
     * @param defaultPort the port to omit from the suffix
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
                : place(namingHosts(name, routes, defaultPort), routes.port(), defaultPort);
        String qualified = name + '@' + place;
        // Replace an invalid suffix, such as an IPv6 address, with a hash. The "::" prevents collisions with ordinary
        // names.
        return ApplicationRules.isQualifiedName(qualified)
                ? qualified
                : name + "@::" + UUID.nameUUIDFromBytes(place.getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Returns the hosts after which an application may be named. Hosts under whose name the operator has configured it
     * are preferred, so that adding a shorter domain does not remove the operator's protection.
     */
    private Collection<String> namingHosts(String name, RouteSet routes, int defaultPort) {
        List<String> preferred = routes.hosts().stream()
                .filter(host -> configured.contains(name + '@' + place(List.of(host), routes.port(), defaultPort)))
                .toList();
        return preferred.isEmpty() ? routes.hosts() : preferred;
    }

    /**
     * Returns whether a tenant matches an application's {@code owner} setting. For example, {@code "example.com:8443"}
     * matches the tenant that serves this domain on port 8443.
     */
    private static boolean isOwner(ApplicationOwner owner, Claims rights, RouteSet routes, int defaultPort) {
        boolean atPort = owner.port()
                .map(port -> port == routes.port())
                .orElse(routes.port() == defaultPort || !rights.allowsDomain(Claims.ANY_DOMAIN));
        // An owner without a domain, such as ":5432", matches only a tenant that receives all traffic on that port.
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

    /** Returns whether a tenant's rights allow the domain and port in a qualified name. */
    static boolean mayBelongTo(String qualified, Claims rights) {
        try {
            ApplicationOwner owner = ApplicationOwner.parse(ownerOf(qualified));
            return owner.domain().isPresent()
                    ? rights.allowsDomain(owner.domain().get())
                            && owner.port().map(rights::allowsPort).orElse(true)
                    : rights.allowsWholePort(owner.port().orElseThrow());
        } catch (BadValueException notADomainOrPort) {
            return false;
        }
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
