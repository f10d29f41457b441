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
 * The competitors for the routes of a protected application, which is one with filters such as a password or an allow
 * list. Immutable.
 *
 * <p>When a protected application stops, its routes are blocked (see {@link ClosedPath}) until a new definition
 * replaces it. A competitor that had been requesting those routes all along is not a deliberate replacement, and might
 * serve them without the protection. This record remembers such competitors, even across restarts, so that they can be
 * excluded.
 *
 * <p>Outdated containers need not be listed one by one. A container is excluded if it is older than the one recorded
 * for its owner in {@code containers} and has different filters.
 *
 * @param waiting the excluded competitors: other applications that request one of the routes, and conflicting offers
 *     under the application's own name
 * @param earlier names of other tenants' applications that had one of the routes first, and therefore keep it
 * @param containers the newest protected container of each owner, keyed by {@link Claims#tenant}
 */
public record Rivals(
        @JsonInclude(NON_DEFAULT) List<Rival> waiting,
        @JsonInclude(NON_DEFAULT) List<String> earlier,
        @JsonInclude(NON_DEFAULT) Map<String, ContainerProtection> containers) {
    public static final Rivals NONE = new Rivals(List.of(), List.of(), Map.of());

    /** Maximum length of {@code waiting} and of {@code earlier}. Further competitors are not recorded. */
    static final int MAX_LISTED = 20;

    /**
     * Maximum number of endpoints with the same definition that are listed in {@code waiting}. Without this limit, the
     * replicas of one service could fill the list and leave no room for other competitors.
     */
    private static final int MAX_MARKS_PER_DEFINITION = 4;

    /**
     * A competitor that must not inherit an application's routes when that application stops. It is either another
     * application, or a conflicting offer under the same name.
     */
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

    /** A competing application, identified by its name. */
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

    /**
     * Returns a copy that remembers which containers now supply the application's filters. From then on, an older
     * container of the same owner gets no requests if its filters differ.
     *
     * @param owner the rights of the tenant or operator that runs the containers
     * @param present the filters of those containers, and the creation time of the newest one
     */
    Rivals withInForce(Claims owner, ContainerProtection present) {
        Map<String, ContainerProtection> next = new HashMap<>(containers);
        next.merge(owner.tenant(), present, ContainerProtection::followedBy);
        return new Rivals(waiting, earlier, next);
    }

    /**
     * Checks whether the endpoint {@code entry} runs in an outdated container, meaning that a newer container of the
     * same owner has protected the application with different filters. Returns the record of that newer container, or
     * empty if the endpoint is not outdated.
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

    /**
     * Returns a copy that bars {@code rival} from serving the application, because its filters differ from the active
     * ones.
     *
     * @param inForce the offer that supplies the active filters
     * @param decidedAt the time of the latest rollout decision. An operator can lift the bar by selecting the rival's
     *     version after that time
     */
    Rivals withWaiting(Offer rival, Offer inForce, long decidedAt) {
        boolean hasRoom = marksOf(rival).count() < MAX_MARKS_PER_DEFINITION;
        return hasRoom ? with(new Mark(rival, inForce.endpointsHash(), decidedAt)) : this;
    }

    /**
     * Returns a copy that bars {@code rival} from serving the application, because it comes from someone other than the
     * application's owner.
     */
    Rivals withForeign(Offer rival) {
        return keepsOut(rival) ? this : with(new Mark(rival, "", 0));
    }

    /**
     * Returns whether {@code offer} is barred from serving the application. It is barred if it was recorded as coming
     * from another owner, or if all its endpoints have filters that were found to be outdated or conflicting. Offers
     * are recognized by their definition, so a new address, version or source does not lift the bar.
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
     * Returns the time after which an operator must have selected the version of {@code entry} to let this barred
     * endpoint serve. This is the value that {@link RolloutState#decidedAt} had when the endpoint was last barred.
     * Returns empty if the endpoint is not barred.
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
     * Returns a copy that no longer bars the endpoints in {@code entries} whose version an operator has since selected,
     * for example with {@code scrimp promote}. Selecting a version counts as approving its filters. Offers from another
     * owner stay barred.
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
     * Returns whether {@code offer} shows that the application's owner now wants a definition that was barred earlier.
     * It does if the very endpoints that served the application at that time now announce the barred definition.
     */
    private boolean isAdoptedBy(Offer offer) {
        return !offer.endpoints().isEmpty()
                && marksOf(offer).anyMatch(mark -> mark.inForce().equals(offer.endpointsHash()));
    }

    /**
     * Returns a copy without the exclusions that the current {@code offers} make obsolete. A definition need no longer
     * be excluded in two cases:
     *
     * <ul>
     * <li>The endpoints that were serving the application have {@linkplain #isAdoptedBy switched} to it.
     * <li>Its source now announces a different definition, and no other source announces the old one.
     * </ul>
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
