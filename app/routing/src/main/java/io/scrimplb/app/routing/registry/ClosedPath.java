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
 * Records the places that answer 503 whenever a certain application does not serve them; see {@link ClosedPaths}. Load
 * balancers save and exchange these entries, and the entry with the later timestamp wins. Immutable.
 *
 * @param name the name of the application, as in {@link ApplicationNames}
 * @param rights the rights of the application's owner
 * @param places empty once the places have been reopened. The entry is kept even then, so that an older copy cannot
 *     close them again
 * @param stampMillis when the entry was written, in milliseconds since 1970
 * @param removed whether the entry was written by {@code scrimp remove}
 * @param rivals the competitors for the places. They are forgotten once the places have been reopened
 */
public record ClosedPath(
        String name, Claims rights, List<Place> places, long stampMillis, boolean removed, Rivals rivals) {
    /** Number of characters in names, domains, paths and rights that count as one additional route towards the limits. */
    private static final int CHARS_PER_ROUTE = 100;

    /** An unknown domain stands for all sites of its owner, so it counts as this many domains towards the limits. */
    private static final int DOMAINS_IF_UNKNOWN = 50;

    /** Orders entries by timestamp. If the timestamps are equal, the entry with more places counts as newer. */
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
     * The routes of a definition as they were written. Each load balancer resolves them with its own policy and the
     * owner's rights. They therefore follow a change of the default port, and an owner cannot close a route that it has
     * no right to claim.
     *
     * @param protocol every HTTP protocol is stored as {@code HTTP}. Places of {@code tcp} and {@code udp} are never
     *     closed
     * @param listenPort null for the default port
     * @param domains empty for any host
     * @param permitted whether the routes belong to a static backend, which needs no permission to claim them
     */
    public record Place(
            @JsonProperty("tls") ApplicationProtocol protocol,

            @JsonProperty("port") @JsonInclude(ALWAYS) @Nullable
            Integer listenPort,

            @JsonProperty(required = true) List<String> domains,
            @JsonProperty(required = true) List<String> paths,
            @JsonProperty("static") boolean permitted) {
        /** Closes nothing. It gives an entry to a container whose routes cannot fall to another application, to remember its protection. */
        static final Place NOWHERE = new Place(ApplicationProtocol.HTTP, null, List.of(), List.of(), false);

        public Place {
            protocol = protocol.isHttp() ? ApplicationProtocol.HTTP : protocol;
            domains = domains.stream().sorted().toList();
            // The root of the default host needs no closing, because no other application lies behind it.
            // The root of an unknown domain is left open, because closing it would close all sites.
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

        /** Returns whether another application could get the requests for this place if it were not closed. */
        public boolean canFallThrough() {
            return !protocol.takesWholePort() && !paths.isEmpty();
        }

        /** Whether one of its domains could not be read. Its paths, except the root, are then closed on all sites of its owner. */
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
     * Returns the size of this entry for the limits of {@link ClosedPaths}: one for each path on each domain, plus a
     * surcharge for long texts. The result is at least 1.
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
