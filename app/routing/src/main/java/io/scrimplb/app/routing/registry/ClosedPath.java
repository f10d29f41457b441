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
 * Remembers the routes of a protected application in case the application disappears. For example, a password-protected
 * {@code /admin} must then answer 503 instead of falling through to a public {@code /}; see {@link ClosedPaths}. Load
 * balancers save and exchange these records, and the newest wins. Immutable.
 *
 * @param name the application's name, as in {@link ApplicationNames}
 * @param rights identifies the tenant or operator that runs the application
 * @param places the routes to block, or empty to lift an earlier block
 * @param stampMillis when the record was written, in milliseconds since 1970
 * @param removed whether the record was written by {@code scrimp remove}
 * @param rivals the applications and endpoints that must not take over the routes; empty when lifting a block
 */
public record ClosedPath(
        String name, Claims rights, List<Place> places, long stampMillis, boolean removed, Rivals rivals) {
    /**
     * Storage limits measure a record's size by its number of routes. To account for long text, every 100 characters
     * count as one extra route.
     */
    private static final int CHARS_PER_ROUTE = 100;

    /**
     * An invalid domain counts as 50 domains towards the storage limit, because it blocks paths on all of the owner's
     * sites.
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
     * The port, domains and paths to block if an application disappears.
     *
     * <p>These values have not been validated. For example, they may include a domain that the tenant has no right to
     * use.
     *
     * @param protocol the protocol, with all HTTP variants stored as {@code HTTP}
     * @param listenPort the port, or null for the default
     * @param domains the domains, or empty for any host
     * @param permitted whether the application may use any port and domain, as a static backend can
     */
    public record Place(
            @JsonProperty("tls") ApplicationProtocol protocol,

            @JsonProperty("port") @JsonInclude(ALWAYS) @Nullable
            Integer listenPort,

            @JsonProperty(required = true) List<String> domains,
            @JsonProperty(required = true) List<String> paths,
            @JsonProperty("static") boolean permitted) {
        /**
         * A placeholder that matches no URL. Raw TCP containers have no URLs, but their {@code ClosedPath} still needs
         * at least one {@code Place}.
         */
        static final Place NOWHERE = new Place(ApplicationProtocol.HTTP, null, List.of(), List.of(), false);

        public Place {
            protocol = protocol.isHttp() ? ApplicationProtocol.HTTP : protocol;
            domains = domains.stream().sorted().toList();
            // If the domain is missing or invalid, the paths are blocked on all of the owner's sites. Leave out "/" in
            // that case, or a single typo could take those sites down completely.
            boolean anyHost = domains.stream().allMatch("unknown.invalid"::equals);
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
         * Returns whether another application could receive these routes' requests once this application is gone. For
         * example, {@code /admin} can fall through to {@code /}.
         */
        public boolean canFallThrough() {
            return !protocol.takesWholePort() && !paths.isEmpty();
        }

        /**
         * Returns whether one of the application's domains could not be parsed. To be safe, a path such as {@code
         * /admin} is then blocked on all of the owner's sites. The path {@code /} is exempt, to keep those sites
         * online.
         */
        boolean hasUnknownDomain() {
            return domains.contains("unknown.invalid");
        }

        Place withDomains(List<String> others) {
            return new Place(protocol, listenPort, others, paths, permitted);
        }

        List<String> knownDomains() {
            return domains.stream()
                    .filter(domain -> !domain.equals("unknown.invalid"))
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
     * Returns this record's size in routes, for the storage limits of {@link ClosedPaths}. For example, two domains
     * with three paths count as six routes. Long text adds to the count, and the minimum is 1.
     */
    int routes() {
        int routes = 0;
        int chars = name.length()
                + rivals.chars()
                + TokenDomains.key(rights).length()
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
