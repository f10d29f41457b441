package io.scrimplb.app.routing.registry;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.scrimplb.app.routing.rollout.RolloutState;
import io.scrimplb.membership.Claims;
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
 * The applications and offers that compete for the routes of a protected application. Immutable.
 *
 * <p>When a protected application stops, its paths are blocked (see {@link ClosedPath}) until a new definition claims
 * them. A competitor that was already waiting must not take them over. This record lists those competitors, so that
 * they are not mistaken for new definitions, even after a restart.
 *
 * <p>Outdated containers need no entry in {@code waiting}. A container is excluded if it is older than its owner's
 * entry in {@code containers} and has different filters.
 *
 * @param waiting other applications that have requested one of the routes, and excluded offers for the protected
 *     application itself
 * @param earlier names of other tenants' applications that had one of the routes first, and therefore keep it
 * @param containers the newest protected container of each owner, keyed by {@link Claims#tenant}
 */
public record Rivals(
        @JsonInclude(NON_DEFAULT) List<Rival> waiting,
        @JsonInclude(NON_DEFAULT) List<String> earlier,
        @JsonInclude(NON_DEFAULT) Map<String, ContainerProtection> containers) {
    public static final Rivals NONE = new Rivals(List.of(), List.of(), Map.of());

    /** Maximum number of entries in each list. Further rivals are not recorded. */
    static final int MAX_LISTED = 20;

    /**
     * Maximum number of excluded offers that are recorded per definition. Without this limit, many replicas of one
     * definition could fill the list and leave no room for other competitors.
     */
    private static final int MAX_MARKS_PER_DEFINITION = 4;

    /** An application or offer that is waiting to take over a protected application's routes. */
    public sealed interface Rival extends Comparable<Rival> {
        /** Returns the form in which the rival is saved and sent to other load balancers. */
        String text();

        /**
         * Parses the result of {@link #text}. Text that does not have the format of an excluded offer is treated as an
         * application name.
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

    /** An application that has claimed one of the routes. */
    private record Named(String application) implements Rival {
        @Override
        public String text() {
            return application;
        }
    }

    /**
     * Identifies an offer that was excluded from its application because it has different filters or a different owner.
     *
     * <p>An offer with different filters can be admitted later in two ways. The serving endpoints may switch to the
     * same definition, which shows that the filter change is deliberate. Or a later rollout decision may select the
     * offer's version.
     *
     * @param definition the excluded offer's {@link Offer#definitionHash}
     * @param endpoints the excluded offer's {@link Offer#endpointsHash}
     * @param inForce the serving offer's {@link Offer#endpointsHash}, or empty if the excluded offer has a different
     *     owner
     * @param decidedAt the value of {@link RolloutState#decidedAt} at the time of the exclusion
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

    /** Returns true if nothing is recorded that could exclude an offer for the application. */
    boolean isEmpty() {
        return waiting.isEmpty() && containers.isEmpty();
    }

    /**
     * Returns a copy that merges in the container records of {@code other}. For each owner, the more recent record
     * wins.
     */
    Rivals withContainersOf(Rivals other) {
        return and(new Rivals(List.of(), List.of(), other.containers));
    }

    /** Records that the filters of an owner's containers are in force. */
    Rivals withInForce(Claims owner, ContainerProtection present) {
        Map<String, ContainerProtection> next = new HashMap<>(containers);
        next.merge(owner.tenant(), present, ContainerProtection::followedBy);
        return new Rivals(waiting, earlier, next);
    }

    /**
     * Returns the record of the container that last protected the application, if that container excludes the given
     * endpoint. It can exclude only endpoints that run in older containers.
     */
    Optional<ContainerProtection> newerThan(Offer entry) {
        Offer.Container container = entry.terms().container();
        return container == null
                ? Optional.empty()
                : Optional.ofNullable(containers.get(entry.rights().tenant()))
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

    Rivals withEarlier(String rival) {
        return isWaiting(rival) ? this : and(new Rivals(List.of(), List.of(rival), Map.of()));
    }

    /** Records that an offer is excluded because its filters differ from the filters currently in force. */
    Rivals withWaiting(Offer rival, Offer inForce, long decidedAt) {
        boolean hasRoom = marksOf(rival).count() < MAX_MARKS_PER_DEFINITION;
        return hasRoom ? with(new Mark(rival, inForce.endpointsHash(), decidedAt)) : this;
    }

    /** Records that an offer is excluded because its owner differs from the application's owner. */
    Rivals withForeign(Offer rival) {
        return keepsOut(rival) ? this : with(new Mark(rival, "", 0));
    }

    /**
     * Returns whether an offer must be excluded from its application. That is the case if the offer is recorded as
     * having a different owner, or if the definitions of all its endpoints are recorded as excluded. An offer cannot
     * escape exclusion by changing its address, version or source.
     */
    boolean keepsOut(Offer offer) {
        return !isEmpty()
                && (isForeign(offer)
                        || offer.byEndpoint().stream()
                                .allMatch(entry -> leftOutAfter(entry).isPresent()));
    }

    /** Returns whether an offer was excluded because it has a different owner. */
    boolean isForeign(Offer offer) {
        return marksOf(offer).anyMatch(Mark::isForeign);
    }

    /**
     * Returns the {@link RolloutState#decidedAt} value that was recorded with an endpoint's latest exclusion. Returns
     * empty if the endpoint is not excluded from its application.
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
     * Returns a copy without the exclusions that an operator has overridden. An operator overrides an exclusion by
     * selecting the excluded definition's version afterwards.
     */
    Rivals withoutAskedFor(Collection<Offer> entries, RolloutState decisions) {
        Map<String, ContainerProtection> kept = new HashMap<>(containers);
        for (Offer entry : entries) {
            newerThan(entry)
                    .filter(newer -> decisions.isAskedFor(entry.terms().version(), newer.decidedAt()))
                    .ifPresent(newer -> kept.remove(entry.rights().tenant()));
        }
        return new Rivals(waiting, earlier, kept)
                .without(mark -> !mark.isForeign()
                        && entries.stream()
                                .anyMatch(entry ->
                                        decisions.isAskedFor(entry.terms().version(), mark.decidedAt())
                                                && mark.hasDefinitionOf(entry)));
    }

    /**
     * Returns whether the owner has deliberately switched to a definition that was excluded earlier. This is the case
     * if the offer has that definition and comes from the endpoints that were already serving the application.
     */
    private boolean isAdoptedBy(Offer offer) {
        return !offer.endpoints().isEmpty()
                && marksOf(offer).anyMatch(mark -> mark.inForce().equals(offer.endpointsHash()));
    }

    /**
     * Returns a copy without obsolete exclusions. The exclusion of a definition is obsolete if the serving endpoints
     * have {@linkplain #isAdoptedBy switched} to that definition. It is also obsolete if the excluded source has
     * changed its definition and no other source offers the old one.
     */
    Rivals withoutSettled(Collection<Offer> offers) {
        return without(mark -> {
            List<Offer> same = offers.stream().filter(mark::hasDefinitionOf).toList();
            return same.isEmpty()
                    ? offers.stream().anyMatch(mark::hasOriginOf)
                    : same.stream().anyMatch(this::isAdoptedBy);
        });
    }

    /** Returns a copy in which the definition of the given offer is no longer excluded. */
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
