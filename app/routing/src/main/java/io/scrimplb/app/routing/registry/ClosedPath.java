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
 * The places that stay closed whenever an application of one owner does not serve them. Load balancers save and exchange these entries,
 * and the one with the later stamp counts. Immutable.
 *
 * @param name of the application, as in {@link ApplicationNames}
 * @param rights of its owner
 * @param places empty once they have been reopened. The entry is then kept, so that an old copy does not close them again
 * @param stampMillis when the entry was written, in ms since 1970
 * @param removed whether it was written by {@code scrimp remove}
 * @param rivals are forgotten once the places have been reopened
 */
public record ClosedPath(
        String name, Claims rights, List<Place> places, long stampMillis, boolean removed, Rivals rivals) {
    /** Number of characters in names, domains, paths and rights that count as one additional route towards the limits. */
    private static final int CHARS_PER_ROUTE = 100;

    /** An unknown domain stands for all sites of its owner, so it counts as this many domains towards the limits. */
    private static final int DOMAINS_IF_UNKNOWN = 50;

    /** Of two entries with the same stamp, the one that closes more counts. */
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
     * The routes of a definition as they were written. Each load balancer checks them against its own policy and the owner's rights, so
     * they follow the default port, and nobody closes what it could not claim.
     *
     * @param protocol one with domains, so not {@code tcp} or {@code udp}
     * @param listenPort null for the default port
     * @param domains empty for any host
     * @param permitted whether they are those of a static backend, which needs no permission
     */
    public record Place(
            @JsonProperty("tls") ApplicationProtocol protocol,

            @JsonProperty("port") @JsonInclude(ALWAYS) @Nullable
            Integer listenPort,

            @JsonProperty(required = true) List<String> domains,
            @JsonProperty(required = true) List<String> paths,
            @JsonProperty("static") boolean permitted) {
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

        /** Whether another application could get its requests. */
        boolean canFallThrough() {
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

    /** What it counts towards the limits: one for each path on each domain, and more for long texts. At least 1. */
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
