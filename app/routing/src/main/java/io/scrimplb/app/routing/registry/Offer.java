package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.config.ApplicationSettings;
import io.scrimplb.app.core.process.Problem;
import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.model.application.RolloutSettings;
import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.model.application.VersionRange;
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
 * One application as one source offers it, reduced to what it may have.
 *
 * @param source handle of the member, or {@link #STATIC}
 * @param usable whether there is anything to forward
 * @param endpoints addresses of the application
 * @param routes the routes that it asks for and may have
 * @param rights what the member's join token allows; unlimited without a token
 * @param terms weight and other settings
 * @param refusals why it does not get everything that it asks for. The subjects of these problems have no name yet
 * @param entries each endpoint with its own terms if a member announces several; else empty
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
    /** Source of the applications in the load balancer's own configuration file. Handles of members differ from it. */
    static final String STATIC = EndpointSpec.STATIC_MEMBER;

    /** One of several endpoints of the application at a member. */
    record Entry(InetSocketAddress endpoint, Terms terms) {}

    /**
     * The container that a definition comes from; see {@link ContainerProtection}.
     *
     * @param createdMillis as in {@link io.scrimplb.membership.NamedEndpoint}
     * @param observedMillis as in {@link io.scrimplb.membership.NamedEndpoint}
     * @param wasNew as in {@link io.scrimplb.membership.NamedEndpoint}
     * @param filtersHash a hash of its own protective settings
     */
    record Container(long createdMillis, long observedMillis, boolean wasNew, String filtersHash) {}

    /** The offer itself, or one offer for each of its entries. */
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

    /** Whether the source is a load balancer, one level down in a tree. */
    boolean isChild() {
        return terms.branch() != null;
    }

    /** Its filters, those of the operator included; none if they are not known. */
    List<FilterSpec> filters() {
        return terms.settings().map(ApplicationSettings::filters).orElse(List.of());
    }

    /** As {@link ApplicationSettings#hasFiltersOf}. False if the filters of either offer are not known. */
    boolean hasFiltersOf(Offer other) {
        return terms.settings().isPresent()
                && other.terms.settings().isPresent()
                && terms.settings().get().hasFiltersOf(other.terms.settings().get());
    }

    /** Whether it needs no endpoint, because a filter answers all requests. */
    boolean onlyResponds() {
        return endpoints.isEmpty() && filters().stream().anyMatch(RespondSpec.class::isInstance);
    }

    /** Whether its clients can get answers. */
    boolean answers() {
        return !endpoints.isEmpty() || onlyResponds();
    }

    /**
     * Returns a hash of the offer's owner, routes and own settings. It does not depend on the address, version or
     * source.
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

    /** Its version. Only for an offer with endpoints. */
    OfferedVersion offeredVersion(RolloutSettings settings, OptionalLong leftOutAfter) {
        Branch branch = terms.branch();
        return new OfferedVersion(
                terms.version(),
                branch == null ? endpoints.size() : branch.endpoints(),
                terms.compatibleWith(),
                settings,
                leftOutAfter);
    }

    /** The routes that the offer asks for, with its rank. */
    RouteClaim.Request request() {
        Claimant.Rank rank =
                isStatic() ? Claimant.Rank.STATIC : rights.unlimited() ? Claimant.Rank.TRUSTED : Claimant.Rank.LIMITED;
        return new RouteClaim.Request(rank, rights, routes);
    }

    /**
     * The first host that is neither a wildcard nor an address: the name that certificates of its endpoints should
     * have.
     */
    Optional<String> firstDomain() {
        return routes.kind() != Route.Kind.HTTP
                ? Optional.empty()
                : routes.hosts().stream()
                        .filter(host -> !host.startsWith("*") && !host.startsWith("["))
                        .findFirst();
    }

    /**
     * Reduces the offer to some of its hosts.
     *
     * @param refusal why the others are missing
     */
    Offer withHosts(Set<String> hosts, Problem refusal) {
        List<Problem> all = new ArrayList<>(refusals);
        all.add(refusal);
        return new Offer(
                source, protocol, usable, endpoints, routes.withHosts(hosts), rights, terms, List.copyOf(all), entries);
    }

    /** The same offer with only some of its entries. */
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
     * How requests are distributed and forwarded.
     *
     * @param weight share of requests, 0 to 1000; of a child, the sum of those behind it
     * @param compatibleWith further versions beside which its version may serve
     * @param connection how to connect to its endpoints
     * @param settings how to treat its requests; empty if its endpoints are left out because that is not known
     * @param written the settings that it sets itself, a JSON object; null if there are none
     * @param listenPort the port that it asks for; null for the default
     * @param branch what is behind it if the source is a child in a tree; else null
     * @param endpointName as {@link Application#endpointName}; empty for a static backend
     * @param content the directory or Unix socket behind its endpoint; empty for an application that listens itself
     * @param container null unless it comes from the labels of a container
     * @param definedIn as {@link io.scrimplb.membership.ApplicationOptions#definedIn}
     * @param definitionHash the {@link Offer#definitionHash} of an entry whose own routes differ from those of the whole offer; else null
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

        /** Keys of the settings that differ and hold for the whole application. Related ones count as one. */
        List<String> differences(Terms other) {
            List<String> different = new ArrayList<>();
            if (!connection.equals(other.connection)) {
                different.add(CONNECTION);
            }
            settings.ifPresent(own -> other.settings.ifPresent(others -> different.addAll(own.differences(others))));
            if (!version.equals(other.version)) {
                // Each version may bring its own.
                different.remove("rollout");
            }
            if (branch != null) {
                // A child applies these itself, and has its own way to the application.
                different.removeIf(key -> !ApplicationSettings.isForParents(key) || key.equals(CONNECTION));
            }
            return different;
        }
    }
}
