package io.scrimplb.app.routing.planner;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_EMPTY;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.scrimplb.app.model.application.Origin.OuterSetting;
import io.scrimplb.app.model.application.Route;
import java.util.Comparator;
import java.util.List;

/**
 * The record that a route was served with access filters. Load balancers save and share their guards, so that no
 * crash, rename or outdated replica makes such a route public.
 *
 * @param route the route. Its port is {@link Route#UNKNOWN_PORT} if it is the default port, which changes when the
 *     operator turns on HTTPS
 * @param application the name under which the route was served
 * @param protections the access filters and who set them; empty if the guard has ended
 * @param sharesServer whether another application has reached the route's server through a rewrite. The access filters then
 *     also protected that application's spellings of the route, such as {@code /v1/admin} for {@code /admin}
 * @param removed whether the operator has removed the application or reopened the route, which drops the application's
 *     absent definitions
 * @param stampMillis orders the changes to one route's guard that have the same {@code replacedMillis}
 * @param replacedMillis the time of the latest change that was entitled to replace the protection of other sources: a
 *     reopening, or a definition that restricts every request; 0 if there was none. It decides before the stamp, so that a
 *     load balancer that has missed a password cannot replace it by a deny list
 */
public record Guard(
        Route route,
        String application,
        @JsonProperty(required = true) List<Protection> protections,
        boolean sharesServer,
        boolean removed,
        long stampMillis,
        @JsonInclude(NON_DEFAULT) long replacedMillis) {
    /** Maximum number of guarded routes: ten for each of 1,000 applications. */
    public static final int MAX_ROUTES = 10_000;

    /**
     * Maximum number of ended guards that are kept: as many as one command can end. If an older one returns from a peer,
     * its route only closes again.
     */
    public static final int MAX_ENDED = MAX_ROUTES;

    /** Orders the changes to one route's guard. In a tie, more protection wins. */
    public static final Comparator<Guard> OLDEST_FIRST = Comparator.comparingLong(Guard::replacedMillis)
            .thenComparingLong(Guard::stampMillis)
            .thenComparingInt(guard -> guard.protections().size())
            .thenComparing(Guard::toString);

    /** The source of the protections in {@link #ofUnreadable}. */
    static final String UNREADABLE = "unreadable";

    /** The layers of settings whose access filters count. Defaults are guarded by {@link DefaultsCheck}. */
    public enum Layer {
        DEFINITION,
        OVERRIDE
    }

    /**
     * The access filters of one definition or override.
     *
     * @param hash a hash of the filters
     * @param summary the filters in the operator's words; may be empty
     * @param closesContainer whether the filters are a container's, and refuse every request by default
     * @param source the identity of the definition, or the application name of the override
     * @param timeMillis the time of the definition or override, in milliseconds since 1970
     * @param filters a hash of each filter; empty if they are unknown or more than {@link #MAX_FILTERS}
     * @param audiences whom the filters admit; empty if that is unknown
     * @param protectedBy see {@link io.scrimplb.app.model.application.Origin#protectedBy}
     * @param configMillis the time of the file that holds the settings in {@code protectedBy}, or 0
     */
    public record Protection(
            Layer layer,
            String hash,
            @JsonInclude(NON_DEFAULT) String summary,
            @JsonInclude(NON_DEFAULT) boolean closesContainer,
            String source,
            long timeMillis,
            @JsonInclude(NON_EMPTY) List<String> filters,
            @JsonInclude(NON_EMPTY) List<Audience> audiences,
            @JsonInclude(NON_EMPTY) List<OuterSetting> protectedBy,
            @JsonInclude(NON_DEFAULT) long configMillis) {
        /** Maximum number of hashes in {@link #filters}, because each guard stores them for each of its sources. */
        static final int MAX_FILTERS = 8;

        public Protection {
            filters = filters.size() > MAX_FILTERS
                    ? List.of()
                    : filters.stream().distinct().sorted().toList();
        }

        /** Returns whether every filter of {@code other} is known to be among these filters. */
        boolean includes(Protection other) {
            return !other.filters.isEmpty() && filters.containsAll(other.filters);
        }

        Protection noOlderThan(Protection other) {
            long time = Math.max(timeMillis, other.timeMillis);
            long config = configMillis == 0 ? 0 : Math.max(configMillis, other.configMillis);
            return new Protection(
                    layer, hash, summary, closesContainer, source, time, filters, audiences, protectedBy, config);
        }

        Protection withTime(long millis) {
            return new Protection(
                    layer,
                    hash,
                    summary,
                    closesContainer,
                    source,
                    millis,
                    filters,
                    audiences,
                    protectedBy,
                    configMillis);
        }
    }

    public Guard {
        protections = List.copyOf(protections);
    }

    /**
     * Returns a guard for a route whose saved guard cannot be read. It is older than any other, so the copy of another load
     * balancer replaces it, and so does a definition that restricts every request.
     *
     * @param hashes the {@linkplain Protection#hash hashes} that could be read, with which the same filters keep the route
     */
    public static Guard ofUnreadable(Route route, String application, List<String> hashes) {
        List<Protection> protections = (hashes.isEmpty() ? List.of(UNREADABLE) : hashes)
                .stream()
                        .map(hash -> new Protection(
                                Layer.DEFINITION, hash, "", false, UNREADABLE, 0, List.of(), List.of(), List.of(), 0))
                        .toList();
        return new Guard(route, application, protections, true, false, 0, 0);
    }

    public boolean hasEnded() {
        return protections.isEmpty();
    }
}
