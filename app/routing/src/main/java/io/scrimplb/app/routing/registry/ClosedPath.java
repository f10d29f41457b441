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
 * Records the routes of a protected application, so that they answer 503 whenever the application does not serve them;
 * see {@link ClosedPaths}. Load balancers save and exchange these entries, and the entry with the later timestamp wins.
 * Immutable.
 *
 * @param name the name of the application, as in {@link ApplicationNames}
 * @param rights the rights of the application's owner
 * @param places the routes; empty once they have been reopened. An empty entry is kept as a tombstone, so that an older
 *     copy cannot close the routes again
 * @param stampMillis when the entry was written, in milliseconds since 1970
 * @param removed whether the entry was written by {@code scrimp remove}
 * @param rivals other definitions that compete for the routes; cleared once the routes have been reopened
 */
public record ClosedPath(
        String name, Claims rights, List<Place> places, long stampMillis, boolean removed, Rivals rivals) {
    /**
     * How many characters of text count as one route. The storage limits are expressed in routes, so long names,
     * domains, paths and rights are charged as extra routes.
     */
    private static final int CHARS_PER_ROUTE = 100;

    /**
     * A domain that cannot be parsed counts as this many domains toward the storage limits. It is so expensive because
     * we cannot tell which site was meant, and must block the paths on all of the owner's sites.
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
     * The routes of an application as written in its definition.
     *
     * <p>Each load balancer derives the routes to block from this, using its current policy and the owner's rights.
     * Blocking therefore still works after the default port changes, and an owner can block only routes that it may
     * serve.
     *
     * @param protocol every HTTP protocol is stored as {@code HTTP}. Routes of {@code tcp} and {@code udp} applications
     *     are never blocked
     * @param listenPort null for the default port
     * @param domains empty for any host
     * @param permitted whether the routes belong to a static backend, which needs no permission to use them
     */
    public record Place(
            @JsonProperty("tls") ApplicationProtocol protocol,

            @JsonProperty("port") @JsonInclude(ALWAYS) @Nullable
            Integer listenPort,

            @JsonProperty(required = true) List<String> domains,
            @JsonProperty(required = true) List<String> paths,
            @JsonProperty("static") boolean permitted) {
        /**
         * A placeholder with no routes to block. It is used for a container whose requests could never fall through to
         * another application. Such a container still needs a {@code ClosedPath}, because that is where its protective
         * filters are remembered.
         */
        static final Place NOWHERE = new Place(ApplicationProtocol.HTTP, null, List.of(), List.of(), false);

        public Place {
            protocol = protocol.isHttp() ? ApplicationProtocol.HTTP : protocol;
            domains = domains.stream().sorted().toList();
            // Block the path "/" only if a specific domain is known. With no domain, there is no broader route for
            // requests to fall through to. With an unparseable domain, blocking "/" would take down all of the owner's
            // sites.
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
         * Returns whether one of the domains could not be parsed. The intended site is then unknown, so these paths
         * (except {@code /}) are blocked on all sites of the application's owner.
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
     * Returns how many routes this entry counts as in the storage limits of {@link ClosedPaths}. Each combination of
     * domain and path counts as one route, and long texts add more. The result is at least 1.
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
