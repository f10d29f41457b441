package io.scrimplb.app.routing.registry;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.scrimplb.app.routing.rollout.RolloutState;
import io.scrimplb.membership.Claims;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Keeps a protected URL from becoming public when its application stops. Immutable, and saved across restarts.
 *
 * <p>Suppose that application A serves {@code /admin} with a password, and B also wants {@code /admin} but has none.
 * This record remembers B, so that B does not get the requests if A crashes.
 *
 * @param waiting the applications and endpoints that must not take over, such as B
 * @param earlier other tenants' applications that may take over, because they had the route before A
 * @param containers for each tenant, the filters and creation time of A's newest container. Older containers with
 *     different filters get no requests
 */
public record Rivals(
        @JsonInclude(NON_DEFAULT) List<Rival> waiting,
        @JsonInclude(NON_DEFAULT) List<String> earlier,
        @JsonInclude(NON_DEFAULT) Map<String, ContainerProtection> containers) {
    public static final Rivals NONE = new Rivals(List.of(), List.of(), Map.of());

    /**
     * Maximum number of entries in {@code waiting}, and likewise in {@code earlier}. Entries beyond the limit are
     * dropped.
     */
    static final int MAX_LISTED = 20;

    /**
     * Maximum number of identically configured endpoints in the exclusion list ({@code waiting}). The limit keeps the
     * replicas of one service from filling the whole list.
     */
    private static final int MAX_MARKS_PER_DEFINITION = 4;

    /**
     * A competitor that must not take over a protected application's routes during an outage. The competitor is either
     * another application or a conflicting endpoint of the same application.
     */
    public sealed interface Rival extends Comparable<Rival> {
        /** Serializes this object for storage on disk and for replication. */
        String text();

        /**
         * Parses the output of {@link #text}. The text is either an application name, or an endpoint's fields separated
         * by slashes.
         */
        static Rival parse(String text) {
            Matcher parts = Mark.TEXT.matcher(text);
            if (!parts.matches()) {
                return new Named(text);
            }
            long decidedAt = parts.group(4) == null ? 0 : Long.parseLong(parts.group(4));
            return new Mark(parts.group(1), parts.group(2), parts.group(3), decidedAt, parts.group(5));
        }

        @Override
        default int compareTo(Rival other) {
            return text().compareTo(other.text());
        }
    }

    /** A competing application, identified by its name. */
    private record Named(String application) implements Rival {
        @Override
        public String text() {
            return application;
        }
    }

    /**
     * Identifies an endpoint that must get no traffic, for example because it lacks the application's password filter.
     *
     * @param definition a hash of the excluded endpoint's definition
     * @param endpoints the {@link Offer#endpointsHash} of the excluded endpoint
     * @param inForce the {@code endpointsHash} of the endpoint that we used instead. Empty if the reason for the
     *     exclusion is a different tenant
     * @param decidedAt when the operator had last made a rollout decision, such as a promotion
     */
    private record Mark(String definition, String endpoints, String inForce, long decidedAt, String source)
            implements Rival {
        private static final Pattern TEXT = Pattern.compile("(\\w*)/(\\w*)/(\\w*)(?:@(\\d{1,18}))?/(.*)");

        Mark(Offer rival, String inForce, long decidedAt) {
            this(rival.definitionHash(), rival.endpointsHash(), inForce, decidedAt, rival.source());
        }

        @Override
        public String text() {
            return String.join(
                    "/", definition, endpoints, decidedAt == 0 ? inForce : inForce + '@' + decidedAt, source);
        }

        boolean isForeign() {
            return inForce.isEmpty();
        }

        boolean hasDefinitionOf(Offer offer) {
            return definition.equals(offer.definitionHash());
        }

        boolean hasOriginOf(Offer offer) {
            return source.equals(offer.source())
                    || (!offer.endpoints().isEmpty() && endpoints.equals(offer.endpointsHash()));
        }
    }

    public Rivals {
        waiting = waiting.stream().distinct().limit(MAX_LISTED).sorted().toList();
        earlier = earlier.stream().distinct().limit(MAX_LISTED).sorted().toList();
        containers = Map.copyOf(containers);
    }

    Rivals and(Rivals other) {
        Map<String, ContainerProtection> latest = new HashMap<>(containers);
        other.containers.forEach((owner, protection) -> latest.merge(owner, protection, ContainerProtection::later));
        return new Rivals(
                Stream.concat(waiting.stream(), other.waiting.stream()).toList(),
                Stream.concat(earlier.stream(), other.earlier.stream()).toList(),
                latest);
    }

    /** Returns true if no application, endpoint or container is excluded from traffic. */
    boolean isEmpty() {
        return waiting.isEmpty() && containers.isEmpty();
    }

    /**
     * Returns a copy that also includes what {@code other} knows about each tenant's container filters. Where the two
     * disagree, the newer information wins.
     */
    Rivals withContainersOf(Rivals other) {
        return and(new Rivals(List.of(), List.of(), other.containers));
    }

    /**
     * Returns a copy that records the current containers' filters, so that older containers cannot bring back outdated
     * access rules.
     *
     * @param owner the tenant or operator whose containers are affected
     * @param present the filters, and the creation time of the newest container
     */
    Rivals withInForce(Claims owner, ContainerProtection present) {
        Map<String, ContainerProtection> next = new HashMap<>(containers);
        next.merge(TokenDomains.key(owner), present, ContainerProtection::followedBy);
        return new Rivals(waiting, earlier, next);
    }

    /**
     * Checks whether an endpoint's container is outdated. It is outdated if the same owner has a newer container with
     * different filters.
     *
     * @return the newer container's filters and creation time, or empty if there is none
     */
    Optional<ContainerProtection> newerThan(Offer entry) {
        Offer.Container container = entry.terms().container();
        return container == null
                ? Optional.empty()
                : Optional.ofNullable(containers.get(TokenDomains.key(entry.rights())))
                        .filter(protection -> protection.keepsOut(container));
    }

    private Rivals with(Rival rival) {
        return and(new Rivals(List.of(rival), List.of(), Map.of()));
    }

    boolean isWaiting(String application) {
        return waiting.contains(new Named(application));
    }

    List<String> waitingApplications() {
        return waiting.stream().filter(Named.class::isInstance).map(Rival::text).toList();
    }

    Rivals withWaiting(String rival) {
        return earlier.contains(rival) ? this : with(new Named(rival));
    }

    Rivals withoutWaiting(String rival) {
        List<Rival> others = new ArrayList<>(waiting);
        others.remove(new Named(rival));
        return new Rivals(others, earlier, containers);
    }

    Rivals withEarlier(String rival) {
        return isWaiting(rival) ? this : and(new Rivals(List.of(), List.of(rival), Map.of()));
    }

    /**
     * Returns a copy of this object that also excludes {@code rival} from traffic.
     *
     * @param rival an endpoint with conflicting filters, for example one that lacks the application's password
     * @param inForce the endpoint that currently determines the application's filters
     * @param decidedAt when the operator last made a rollout decision. A later promotion can end the exclusion
     */
    Rivals withWaiting(Offer rival, Offer inForce, long decidedAt) {
        boolean hasRoom = marksOf(rival).count() < MAX_MARKS_PER_DEFINITION;
        return hasRoom ? with(new Mark(rival, inForce.endpointsHash(), decidedAt)) : this;
    }

    /** Returns a copy that excludes the endpoints of {@code rival} because they belong to another tenant. */
    Rivals withForeign(Offer rival) {
        return keepsOut(rival) ? this : with(new Mark(rival, "", 0));
    }

    /**
     * Returns whether all endpoints of {@code offer} are excluded from traffic. An excluded endpoint is recognized by
     * the routes and settings that it announces, so it cannot escape by changing its address, version or backend.
     */
    boolean keepsOut(Offer offer) {
        return !isEmpty()
                && (isForeign(offer)
                        || offer.byEndpoint().stream()
                                .allMatch(entry -> leftOutAfter(entry).isPresent()));
    }

    /** Returns whether {@code offer} was excluded because it belongs to another tenant. */
    boolean isForeign(Offer offer) {
        return marksOf(offer).anyMatch(Mark::isForeign);
    }

    /**
     * An operator can put an excluded endpoint back into service by promoting its version. Returns the time after which
     * a promotion counts for this purpose, or empty if the endpoint is not excluded.
     */
    OptionalLong leftOutAfter(Offer entry) {
        Optional<ContainerProtection> newer = newerThan(entry);
        if (newer.isPresent()) {
            return OptionalLong.of(newer.get().decidedAt());
        }
        return waiting.isEmpty() || isAdoptedBy(entry)
                ? OptionalLong.empty()
                : marksOf(entry).mapToLong(Mark::decidedAt).max();
    }

    /**
     * Returns a copy that readmits endpoints approved by the operator, for example with {@code scrimp promote}. Another
     * tenant's endpoints stay excluded.
     *
     * @param entries the application's endpoints
     */
    Rivals withoutAskedFor(Collection<Offer> entries, RolloutState decisions) {
        Map<String, ContainerProtection> kept = new HashMap<>(containers);
        for (Offer entry : entries) {
            newerThan(entry)
                    .filter(newer -> decisions.isAskedFor(entry.terms().version(), newer.decidedAt()))
                    .ifPresent(newer -> kept.remove(TokenDomains.key(entry.rights())));
        }
        return new Rivals(waiting, earlier, kept)
                .without(mark -> !mark.isForeign()
                        && entries.stream()
                                .anyMatch(entry ->
                                        decisions.isAskedFor(entry.terms().version(), mark.decidedAt())
                                                && mark.hasDefinitionOf(entry)));
    }

    /**
     * Returns whether the active endpoint has switched to the same settings as an endpoint that we excluded. Such a
     * switch shows that the settings are intended, so the exclusion can end.
     */
    private boolean isAdoptedBy(Offer offer) {
        return !offer.endpoints().isEmpty()
                && marksOf(offer).anyMatch(mark -> mark.inForce().equals(offer.endpointsHash()));
    }

    /**
     * Returns a copy without obsolete exclusions. Suppose that endpoint B was excluded for differing from the active
     * endpoint A. The exclusion becomes obsolete in two cases:
     *
     * <ul>
     * <li>A has {@linkplain #isAdoptedBy adopted} B's routes and settings.
     * <li>B has been reconfigured, and no endpoint still uses B's old definition.
     * </ul>
     *
     * @param offers the application's current endpoints
     */
    Rivals withoutSettled(Collection<Offer> offers) {
        return without(mark -> {
            List<Offer> same = offers.stream().filter(mark::hasDefinitionOf).toList();
            return same.isEmpty()
                    ? offers.stream().anyMatch(mark::hasOriginOf)
                    : same.stream().anyMatch(this::isAdoptedBy);
        });
    }

    /**
     * Returns a copy in which endpoints with the same routes and settings as {@code offer} are no longer excluded from
     * traffic.
     */
    Rivals without(Offer offer) {
        return without(mark -> mark.hasDefinitionOf(offer));
    }

    private Rivals without(Predicate<Mark> ended) {
        return new Rivals(
                waiting.stream()
                        .filter(rival -> !(rival instanceof Mark mark && ended.test(mark)))
                        .toList(),
                earlier,
                containers);
    }

    private Stream<Mark> marksOf(Offer offer) {
        String definition = offer.definitionHash();
        return waiting.stream()
                .filter(rival -> rival instanceof Mark mark && mark.definition().equals(definition))
                .map(Mark.class::cast);
    }

    int chars() {
        return Stream.concat(waiting.stream().map(Rival::text), earlier.stream())
                        .mapToInt(String::length)
                        .sum()
                + (containers.isEmpty() ? 0 : containers.toString().length());
    }
}
