package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.config.ApplicationSettings;
import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.model.application.RolloutSettings;
import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.model.application.VersionRange;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.routing.rollout.OfferedVersion;
import io.scrimplb.membership.ApplicationProtocol;
import io.scrimplb.membership.Branch;
import io.scrimplb.membership.Claims;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.LocalContent;
import io.scrimplb.proxy.spec.RespondSpec;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The endpoints, routes and settings that one backend, lease or configuration provides for an application. Anything
 * that it is not allowed to use, such as another tenant's domain, has already been removed.
 *
 * @param source the handle of the backend or lease, or {@link #STATIC}
 * @param usable false if the definition cannot work at all, such as TLS passthrough without domains
 * @param endpoints the addresses of the application
 * @param routes the requested routes that are permitted
 * @param rights the rights granted by the backend's join token; unlimited without a token
 * @param terms the weight and other settings
 * @param refusals why parts of the definition were rejected. The application's name is added to these problems later
 * @param entries each endpoint with its own settings if the backend announces several; otherwise empty
 */
record Offer(
        String source,
        ApplicationProtocol protocol,
        boolean usable,
        List<InetSocketAddress> endpoints,
        RouteSet routes,
        Claims rights,
        Terms terms,
        List<Problem> refusals,
        List<Entry> entries) {
    /**
     * The value of {@code source} for applications in the load balancer's own configuration. No cluster member can have
     * this handle.
     */
    static final String STATIC = EndpointSpec.STATIC_MEMBER;

    /** One of several endpoints that a member offers for the application. */
    record Entry(InetSocketAddress endpoint, Terms terms) {}

    /**
     * The age and filters of the container that defines an endpoint. {@link ContainerProtection} uses them to recognize
     * outdated containers. The times come from {@link io.scrimplb.membership.NamedEndpoint}.
     *
     * @param createdMillis the creation time on the backend's clock, in milliseconds since the epoch
     * @param observedMillis the creation time on the load balancer's clock, or 0 if unknown
     * @param wasNew whether the container was announced soon after its creation, which makes {@code observedMillis}
     *     reliable
     * @param filtersHash a hash of the protective settings in the container's labels
     */
    record Container(long createdMillis, long observedMillis, boolean wasNew, String filtersHash) {}

    /**
     * Returns a separate offer for each element of {@code entries}, for example one per container. If {@code entries}
     * is empty, the list contains just this offer.
     */
    List<Offer> byEndpoint() {
        return entries.isEmpty()
                ? List.of(this)
                : entries.stream()
                        .map(one -> new Offer(
                                source,
                                protocol,
                                usable,
                                List.of(one.endpoint()),
                                routes,
                                rights,
                                one.terms(),
                                refusals,
                                List.of()))
                        .toList();
    }

    /** Returns whether this was announced by a child load balancer in a tree, rather than by an ordinary backend. */
    boolean isChild() {
        return terms.branch() != null;
    }

    /** Returns the offer's filters, including the operator's filters, or an empty list if they are unknown. */
    List<FilterSpec> filters() {
        return terms.settings().map(ApplicationSettings::filters).orElse(List.of());
    }

    /**
     * Compares filters using {@link ApplicationSettings#hasFiltersOf}. Returns false if either offer's filters are
     * unknown.
     */
    boolean hasFiltersOf(Offer other) {
        return terms.settings().isPresent()
                && other.terms.settings().isPresent()
                && terms.settings().get().hasFiltersOf(other.terms.settings().get());
    }

    /** Returns whether the offer needs no endpoint because a filter responds to all requests. */
    boolean onlyResponds() {
        return endpoints.isEmpty() && filters().stream().anyMatch(RespondSpec.class::isInstance);
    }

    /** Returns whether the offer can serve requests, through either an endpoint or a filter. */
    boolean answers() {
        return !endpoints.isEmpty() || onlyResponds();
    }

    /**
     * Returns a hash of the domains, paths, settings and token rights. It omits the address, version and backend, so
     * that an excluded definition is still recognized on another machine.
     */
    String definitionHash() {
        return terms.definitionHash() != null
                ? terms.definitionHash()
                : hash(Arrays.asList(
                        new TreeSet<>(routes.hosts()), routes.paths(), terms.written(), rights, isChild()));
    }

    /** Returns a hash of the endpoint addresses. It stays the same when the backend or the load balancer restarts. */
    String endpointsHash() {
        return hash(endpoints.stream()
                .map(one -> one.getAddress().getHostAddress() + ':' + one.getPort())
                .sorted()
                .toList());
    }

    static String hash(List<?> parts) {
        UUID digest = UUID.nameUUIDFromBytes(parts.toString().getBytes(StandardCharsets.UTF_8));
        return Long.toHexString(digest.getMostSignificantBits());
    }

    boolean isStatic() {
        return source.equals(STATIC);
    }

    /** Describes the offered version for rollout planning. The offer must have endpoints. */
    OfferedVersion offeredVersion(RolloutSettings settings, OptionalLong leftOutAfter) {
        Branch branch = terms.branch();
        return new OfferedVersion(
                terms.version(),
                branch == null ? endpoints.size() : branch.endpoints(),
                terms.compatibleWith(),
                settings,
                leftOutAfter);
    }

    /**
     * Returns this offer's routes together with their priority in a conflict. Static backends rank highest, then the
     * operator's machines, then tenants.
     */
    RouteClaim.Request request() {
        Claimant.Rank rank =
                isStatic() ? Claimant.Rank.STATIC : rights.unlimited() ? Claimant.Rank.TRUSTED : Claimant.Rank.LIMITED;
        return new RouteClaim.Request(rank, rights, routes);
    }

    /**
     * Returns the first host that is neither a wildcard nor an IPv6 address. The endpoints' certificates are expected
     * to match this name.
     */
    Optional<String> firstDomain() {
        return routes.kind() != Route.Kind.HTTP
                ? Optional.empty()
                : routes.hosts().stream()
                        .filter(host -> !host.startsWith("*") && !host.startsWith("["))
                        .findFirst();
    }

    /**
     * Returns a copy restricted to the given hosts.
     *
     * @param refusal why the other hosts were dropped
     */
    Offer withHosts(Set<String> hosts, Problem refusal) {
        List<Problem> all = new ArrayList<>(refusals);
        all.add(refusal);
        return new Offer(
                source, protocol, usable, endpoints, routes.withHosts(hosts), rights, terms, List.copyOf(all), entries);
    }

    /**
     * Returns a copy with only the endpoints in {@code kept}. The problem {@code refusal} explains why the others were
     * dropped.
     */
    Offer withEntries(List<Entry> kept, Problem refusal) {
        List<Problem> all = new ArrayList<>(refusals);
        all.add(refusal);
        List<InetSocketAddress> at = kept.stream().map(Entry::endpoint).toList();
        return new Offer(source, protocol, usable, at, routes, rights, terms, List.copyOf(all), kept);
    }

    Offer withRoutes(RouteSet equal) {
        return new Offer(source, protocol, usable, endpoints, equal, rights, terms, refusals, entries);
    }

    /**
     * The settings that control how requests are distributed and forwarded.
     *
     * @param weight the relative share of requests, from 0 to 1000; for a child load balancer, the total weight of its
     *     endpoints
     * @param compatibleWith additional versions that may serve alongside this version
     * @param connection how to connect to the endpoints
     * @param settings the effective settings, or empty if they could not be parsed, in which case the endpoints are
     *     excluded
     * @param written the offer's own settings as a JSON object, or null
     * @param listenPort the requested port, or null for the default port
     * @param branch describes the subtree if the source is a child load balancer; otherwise null
     * @param endpointName see {@code Application.endpointName}; empty for a static backend
     * @param content the directory or Unix socket behind the endpoint; empty if the application has its own port
     * @param container null unless the offer comes from container labels
     * @param definedIn see {@link io.scrimplb.membership.ApplicationOptions#definedIn}
     * @param definitionHash the {@link Offer#definitionHash} of an entry whose routes differ from the combined offer's
     *     routes; otherwise null
     */
    record Terms(
            int weight,
            ApplicationVersion version,
            List<VersionRange> compatibleWith,
            ConnectionTerms connection,
            Optional<ApplicationSettings> settings,
            @Nullable String written,
            @Nullable Integer listenPort,
            @Nullable Branch branch,
            String endpointName,
            Optional<LocalContent> content,
            @Nullable Container container,
            String definedIn,
            @Nullable String definitionHash) {
        private static final String CONNECTION = "backend-tls, proxy-protocol or hsts";

        Terms withDefinitionHash(String hash) {
            return new Terms(
                    weight,
                    version,
                    compatibleWith,
                    connection,
                    settings,
                    written,
                    listenPort,
                    branch,
                    endpointName,
                    content,
                    container,
                    definedIn,
                    hash);
        }

        /**
         * Returns the keys of the application-wide settings that differ. Related settings are reported as a single key.
         */
        List<String> differences(Terms other) {
            List<String> different = new ArrayList<>();
            if (!connection.equals(other.connection)) {
                different.add(CONNECTION);
            }
            settings.ifPresent(own -> other.settings.ifPresent(others -> different.addAll(own.differences(others))));
            if (!version.equals(other.version)) {
                // Each version may have its own rollout settings.
                different.remove("rollout");
            }
            if (branch != null) {
                // A child load balancer applies some settings itself, such as how to connect to the application. Those
                // settings have no effect here, so a difference in them is not a conflict.
                different.removeIf(key -> !ApplicationSettings.isForParents(key) || key.equals(CONNECTION));
            }
            return different;
        }
    }
}
