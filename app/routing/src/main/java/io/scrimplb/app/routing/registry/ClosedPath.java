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
 * its requests could fall through to an application without that protection, so the routes answer 503 instead; see
 * {@link ClosedPaths}. Load balancers save and exchange these records, and the newest record wins. Immutable.
 *
 * @param name the name of the application, as in {@link ApplicationNames}
 * @param rights identifies the tenant or operator that runs the application
 * @param places the routes to block. A record with no routes is a tombstone: it lifts the block, and overrides older
 *     records that other load balancers may still have
 * @param stampMillis when the record was written, in milliseconds since 1970
 * @param removed whether the record was written by {@code scrimp remove}
 * @param rivals the applications and endpoints that must not take over the routes; empty in a tombstone
 */
public record ClosedPath(
        String name, Claims rights, List<Place> places, long stampMillis, boolean removed, Rivals rivals) {
    /**
     * Storage limits measure a record's size by its number of routes. To account for long text, every 100 characters
     * count as one extra route.
     */
    private static final int CHARS_PER_ROUTE = 100;

    /**
     * The number of domains that one unparseable domain counts as in storage limits. Such a domain could mean any of
     * the owner's sites, so its paths are blocked on all of them.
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
     * The port, domains and paths that an application requested. If the application disappears, they determine which
     * routes are blocked.
     *
     * <p>The values are stored unvalidated, and each load balancer applies its current policy when it uses them. For
     * example, it fills in the current default port and drops domains that a tenant's token does not allow.
     *
     * @param protocol the protocol, with all HTTP variants stored as {@code HTTP}. A TCP or UDP application has its
     *     port to itself, so nothing needs to be blocked for it
     * @param listenPort the port, or null for the default
     * @param domains the domains, or empty for any host
     * @param permitted whether any port and domain is allowed, as is the case for a static backend
     */
    public record Place(
            @JsonProperty("tls") ApplicationProtocol protocol,

            @JsonProperty("port") @JsonInclude(ALWAYS) @Nullable
            Integer listenPort,

            @JsonProperty(required = true) List<String> domains,
            @JsonProperty(required = true) List<String> paths,
            @JsonProperty("static") boolean permitted) {
        /**
         * A placeholder that blocks no routes. A {@code ClosedPath} also remembers an application's protective filters,
         * but only if it has at least one place. This place is for containers that have no routes to block, such as raw
         * TCP services.
         */
        static final Place NOWHERE = new Place(ApplicationProtocol.HTTP, null, List.of(), List.of(), false);

        public Place {
            protocol = protocol.isHttp() ? ApplicationProtocol.HTTP : protocol;
            domains = domains.stream().sorted().toList();
            // An application's paths are blocked while it is gone, so that its requests cannot fall through to another
            // application. Leave out "/" in two cases. If the application has no domains, "/" is the catch-all route,
            // so there is nothing to fall through to. If its domain is unparseable, the paths are blocked on all of the
            // owner's sites, and "/" would take them all down.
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
         * Returns whether requests for these routes could match another application's routes if this application
         * disappeared.
         */
        public boolean canFallThrough() {
            return !protocol.takesWholePort() && !paths.isEmpty();
        }

        /**
         * Returns whether one of the application's domains could not be parsed. Its paths could then belong to any site
         * of the same owner, so they are blocked on all of those sites. The path {@code /} is exempt, because blocking
         * it would take the sites down entirely.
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
     * Returns the size of this record for the storage limits of {@link ClosedPaths}, which are measured in routes. Each
     * combination of a domain and a path counts as one route, as does every {@code CHARS_PER_ROUTE} characters of text.
     * The result is at least 1.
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
