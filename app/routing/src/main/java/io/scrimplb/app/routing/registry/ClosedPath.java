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
 * The routes to block when an application with protective filters, such as a password, is gone. They then answer 503
 * instead of reaching another application; see {@link ClosedPaths}. Load balancers save and exchange these records, and
 * the later timestamp wins. Immutable.
 *
 * @param name the name of the application, as in {@link ApplicationNames}
 * @param rights identifies the tenant or operator that runs the application
 * @param places the routes to block. After they are unblocked, the record stays as an empty tombstone, so that a stale
 *     copy cannot block them again
 * @param stampMillis when the record was written, in milliseconds since 1970
 * @param removed whether the record was written by {@code scrimp remove}
 * @param rivals the applications and endpoints that must not take over the routes; empty in a tombstone
 */
public record ClosedPath(
        String name, Claims rights, List<Place> places, long stampMillis, boolean removed, Rivals rivals) {
    /**
     * Converts text length to routes, the unit of the storage limits. A record is charged one extra route for every
     * this many characters in its names, domains, paths and rights.
     */
    private static final int CHARS_PER_ROUTE = 100;

    /**
     * How many domains an unparseable domain is charged as in the storage limits. We cannot tell which site was meant,
     * so its paths must be blocked on every site of that tenant or operator.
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
     * The port, domains and paths of an application, before any validation.
     *
     * <p>Each load balancer works out the routes to block from these values and its current policy. Blocking therefore
     * still works after the default port changes, and a tenant can block only routes that its token allows.
     *
     * @param protocol every HTTP protocol is stored as {@code HTTP}. Routes of {@code tcp} and {@code udp} applications
     *     are never blocked
     * @param listenPort null for the default port
     * @param domains empty for any host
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
            // Do not block "/" unless a specific domain is known. Without domains, the application is the catch-all, so
            // its requests cannot fall through to another. With an unparseable domain, blocking "/" would take down
            // every site of this tenant or operator.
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

        /**
         * Returns whether requests for these routes could be routed to another application if this application
         * disappeared.
         */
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
     * Returns the size of this record for the storage limits in {@link ClosedPaths}. Each combination of domain and
     * path counts as 1, and long texts add more. The result is at least 1.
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
