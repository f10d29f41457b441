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
 * One source's definition of an application, after validation. The source is a backend, a lease or the configuration.
 * Forbidden parts, such as another tenant's domain, have been removed.
 *
 * @param source the unique name of the backend or lease, or {@link #STATIC} for the configuration
 * @param usable false if the definition cannot work, such as TLS passthrough without domains
 * @param endpoints the application's addresses
 * @param routes the permitted routes
 * @param rights the permissions from the backend's join token; unlimited if there is no token
 * @param terms the weight and other settings
 * @param refusals the validation errors. The application name is filled in later
 * @param entries the per-endpoint settings; used only if a backend announces several endpoints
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
     * Details of an endpoint's container. {@link ContainerProtection} uses them to recognize outdated containers.
     *
     * @param createdMillis the creation time as reported by the backend, in epoch milliseconds
     * @param observedMillis an estimate of the same moment on the load balancer's clock, or 0 if unknown
     * @param wasNew whether the container was announced soon after its creation, which makes that estimate reliable
     * @param filtersHash a hash of the security settings in the container's labels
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

    /** Returns all filters, including any added by the operator. Returns an empty list if the settings are unknown. */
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

    /** Returns whether the application has no endpoints and answers requests with a {@code respond} filter instead. */
    boolean onlyResponds() {
        return endpoints.isEmpty() && filters().stream().anyMatch(RespondSpec.class::isInstance);
    }

    /** Returns whether the application has an endpoint or a {@code respond} filter to answer requests. */
    boolean answers() {
        return !endpoints.isEmpty() || onlyResponds();
    }

    /**
     * Returns a hash of the application's domains, paths, settings and rights. The address and version are excluded, so
     * that definitions can be compared across machines.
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
     * Returns the requested routes and their priority. Static backends have the highest priority, followed by the
     * operator's machines and then tenants.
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
     * Returns a copy restricted to the given endpoints.
     *
     * @param refusal why the other endpoints were dropped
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
     * @param weight the balancing weight, from 0 to 1000. A child load balancer has the combined weight of its
     *     endpoints
     * @param compatibleWith additional versions that may serve alongside this version
     * @param connection how to connect to the endpoints
     * @param settings the effective settings. If parsing failed, this is empty and the endpoints are not used
     * @param written the announced settings as a JSON object, or null
     * @param listenPort the requested port, or null for the default
     * @param branch a child load balancer's subtree, or null
     * @param endpointName the endpoint's name; empty for a static backend
     * @param content the directory or Unix socket being served, if any
     * @param container the endpoint's container, or null
     * @param definedIn the file or container that defines the application
     * @param definitionHash a hash of this endpoint's definition; null if the endpoint has the same routes as the whole
     *     offer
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

        /** Returns the names of the settings on which two backends of the same application disagree. */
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
                // Ignore the settings that a child load balancer applies itself, such as how to connect to the
                // application.
                different.removeIf(key -> !ApplicationSettings.isForParents(key) || key.equals(CONNECTION));
            }
            return different;
        }
    }
}
