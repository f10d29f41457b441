package io.scrimplb.app.routing.registry;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.ALWAYS;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.ApplicationProtocol;
import io.scrimplb.membership.Claims;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the routes of a protected application, such as one that requires a password. If the application disappears,
 * these routes answer 503 so that requests cannot reach another application; see {@link ClosedPaths}. Load balancers
 * save and exchange these records, and the newest record wins. Immutable.
 *
 * @param name the name of the application, as in {@link ApplicationNames}
 * @param rights identifies the tenant or operator that runs the application
 * @param places the routes to block. An empty list makes this record a tombstone, which keeps stale copies from
 *     blocking the routes again
 * @param stampMillis when the record was written, in milliseconds since 1970
 * @param removed whether the record was written by {@code scrimp remove}
 * @param rivals the applications and endpoints that must not take over the routes; empty in a tombstone
 */
public record ClosedPath(
        String name, Claims rights, List<Place> places, long stampMillis, boolean removed, Rivals rivals) {
    /** Storage limits are measured in routes. Every 100 characters of text in a record count as one extra route. */
    private static final int CHARS_PER_ROUTE = 100;

    /**
     * For storage limits, an unparseable domain counts as 50 domains. We cannot tell which site was meant, so paths
     * must be blocked on all of the owner's sites.
     */
    private static final int DOMAINS_IF_UNKNOWN = 50;

    /** Orders entries by timestamp. In a tie, the entry with the longer {@code places} list counts as newer. */
    static final Comparator<ClosedPath> OLDEST_FIRST = Comparator.comparingLong(ClosedPath::stampMillis)
            .thenComparingInt(entry -> entry.places().size())
            .thenComparing(ClosedPath::toString);

    public ClosedPath {
        places = places.stream()
                .distinct()
                .sorted(Comparator.comparing(Place::toString))
                .toList();
        rivals = places.isEmpty() ? Rivals.NONE : rivals;
    }

    /**
     * The port, domains and paths that an application requested.
     *
     * <p>The values are stored unvalidated. Each load balancer applies its current policy to them when it computes the
     * routes to block. For example, it fills in the current default port and drops domains that a tenant's token does
     * not allow.
     *
     * @param protocol the protocol, with all HTTP variants stored as {@code HTTP}. TCP and UDP routes are never blocked
     * @param listenPort the port, or null for the default
     * @param domains the domains, or empty for any host
     * @param permitted true for a static backend, which may use any port and domain
     */
    public record Place(
            @JsonProperty("tls") ApplicationProtocol protocol,

            @JsonProperty("port") @JsonInclude(ALWAYS) @Nullable
            Integer listenPort,

            @JsonProperty(required = true) List<String> domains,
            @JsonProperty(required = true) List<String> paths,
            @JsonProperty("static") boolean permitted) {
        /**
         * A placeholder that blocks no routes. Some containers, such as raw TCP services, have no routes to block, but
         * still need a {@code ClosedPath} to remember their protective filters.
         */
        static final Place NOWHERE = new Place(ApplicationProtocol.HTTP, null, List.of(), List.of(), false);

        public Place {
            protocol = protocol.isHttp() ? ApplicationProtocol.HTTP : protocol;
            domains = domains.stream().sorted().toList();
            // Never block "/" without a known domain. If the application has no domains, it is the catch-all, so its
            // requests cannot fall through to another application. If its domain is unparseable, blocking "/" would
            // take down all of the owner's sites.
            boolean anyHost = domains.stream().allMatch(Application.UNKNOWN_DOMAIN::equals);
            paths = paths.stream()
                    .filter(path -> !(anyHost && path.equals("/")))
                    .sorted()
                    .toList();
        }

        static Place of(Application application, boolean permitted) {
            return new Place(
                    application.protocol(),
                    application.listenPort(),
                    application.domains(),
                    application.paths(),
                    permitted);
        }

        /** Returns whether another application could receive this application's requests during an outage. */
        public boolean canFallThrough() {
            return !protocol.takesWholePort() && !paths.isEmpty();
        }

        /**
         * Returns whether one of the domains could not be parsed. We then cannot tell which site was meant, so the
         * paths (except {@code /}) are blocked on every site of the same tenant or operator.
         */
        boolean hasUnknownDomain() {
            return domains.contains(Application.UNKNOWN_DOMAIN);
        }

        Place withDomains(List<String> others) {
            return new Place(protocol, listenPort, others, paths, permitted);
        }

        List<String> knownDomains() {
            return domains.stream()
                    .filter(domain -> !domain.equals(Application.UNKNOWN_DOMAIN))
                    .toList();
        }

        boolean covers(Place other) {
            return Objects.equals(listenPort, other.listenPort)
                    && (domains.isEmpty() || !other.domains.isEmpty())
                    && domains.containsAll(other.knownDomains())
                    && paths.containsAll(other.paths);
        }
    }

    /**
     * Returns how much this record counts towards the storage limits of {@link ClosedPaths}. The result is the number
     * of domain-path combinations (at least 1), plus a surcharge for long strings.
     */
    int routes() {
        int routes = 0;
        int chars = name.length()
                + rivals.chars()
                + rights.tenant().length()
                + rights.ports().toString().length();
        for (Place place : places) {
            int domains =
                    Math.max(1, place.knownDomains().size() + (place.hasUnknownDomain() ? DOMAINS_IF_UNKNOWN : 0));
            routes += domains * place.paths.size();
            chars += Stream.concat(place.domains.stream(), place.paths.stream())
                    .mapToInt(String::length)
                    .sum();
        }
        return Math.max(1, routes) + chars / CHARS_PER_ROUTE;
    }
}
