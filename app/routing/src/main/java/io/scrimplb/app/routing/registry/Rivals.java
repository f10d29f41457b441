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
 * Lists the applications and endpoints that must not take over when an application with protective filters stops.
 * Immutable.
 *
 * <p>Suppose two applications request {@code /admin}, and the one that has it requires a password. If it stops, the
 * route is blocked (see {@link ClosedPath}) until a replacement is deployed. The second application must not be
 * mistaken for that replacement, because it would serve the route without the password. It is therefore listed here in
 * advance, and the list survives restarts.
 *
 * @param waiting the excluded competitors: other applications that request one of the routes, and this application's
 *     own endpoints that have conflicting filters or belong to another tenant
 * @param earlier names of other tenants' applications that had one of the routes first, and therefore keep it
 * @param containers the filters and age of each tenant's newest container, keyed by {@link Claims#tenant}. Older
 *     containers with different filters are excluded without being listed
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
     * Another application, or a conflicting endpoint of the same application, that must not take over the routes in an
     * outage.
     */
    public sealed interface Rival extends Comparable<Rival> {
        /** Returns the form in which the rival is saved and sent to other load balancers. */
        String text();

        /**
         * Parses the result of {@link #text}, which is either the slash-separated description of an endpoint or just an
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
     * Identifies an endpoint that gets no requests because it has the wrong filters or belongs to another tenant.
     *
     * <p>An exclusion for filters ends once they turn out to be intended: either the active endpoint switches to the
     * same definition, or an operator promotes the excluded version.
     *
     * @param definition the {@link Offer#definitionHash} of the excluded endpoint
     * @param endpoints the {@link Offer#endpointsHash} of the excluded endpoint
     * @param inForce the {@link Offer#endpointsHash} of the endpoint that was active at the time. Empty if the excluded
     *     endpoint belongs to another tenant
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

    /** Returns true if no competitors and no containers are recorded, so that nothing can be excluded. */
    boolean isEmpty() {
        return waiting.isEmpty() && containers.isEmpty();
    }

    /**
     * Returns a copy that also has the {@code containers} of {@code other}. If both have a record for the same tenant,
     * the more recent one wins.
     */
    Rivals withContainersOf(Rivals other) {
        return and(new Rivals(List.of(), List.of(), other.containers));
    }

    /**
     * Returns a copy that remembers the filters of the containers now in use. From then on, older containers with
     * different filters get no requests.
     *
     * @param owner the tenant or operator that runs the containers. Nobody else's containers are affected
     * @param present the filters, and the creation time of the newest container
     */
    Rivals withInForce(Claims owner, ContainerProtection present) {
        Map<String, ContainerProtection> next = new HashMap<>(containers);
        next.merge(owner.tenant(), present, ContainerProtection::followedBy);
        return new Rivals(waiting, earlier, next);
    }

    /**
     * If the container behind {@code entry} has been superseded by one with different filters, returns the newer
     * container's filters and creation time. Otherwise returns empty. Only containers of the same tenant or operator
     * are compared.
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

    Rivals withoutWaiting(String rival) {
        List<Rival> others = new ArrayList<>(waiting);
        others.remove(new Named(rival));
        return new Rivals(others, earlier, containers);
    }

    Rivals withEarlier(String rival) {
        return isWaiting(rival) ? this : and(new Rivals(List.of(), List.of(rival), Map.of()));
    }

    /**
     * Returns a copy that excludes the endpoint {@code rival} because its filters differ from the application's.
     *
     * @param inForce the endpoint whose filters the application uses
     * @param decidedAt the time of the operator's latest rollout decision. Promoting the endpoint's version after that
     *     time ends the exclusion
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
     * Returns whether all endpoints of {@code offer} are excluded, because they have the wrong filters or belong to
     * another tenant. They are recognized by their routes and settings, so moving to another address, version or
     * backend does not help.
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
     * Returns the rollout timestamp ({@link RolloutState#decidedAt}) at which the endpoint {@code entry} was excluded,
     * or empty if it is not excluded. Only a later decision, such as a promotion, can admit it again.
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
     * Returns a copy that readmits excluded endpoints whose version an operator has since approved, for example with
     * {@code scrimp promote}. Approving a version also approves its filters. Another tenant's endpoints stay excluded.
     *
     * @param entries the application's endpoints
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
     * Returns whether {@code offer} is a deliberate switch to filters that were rejected earlier. For example, endpoint
     * B was excluded because its filters differed from A's, and now A itself announces B's definition.
     */
    private boolean isAdoptedBy(Offer offer) {
        return !offer.endpoints().isEmpty()
                && marksOf(offer).anyMatch(mark -> mark.inForce().equals(offer.endpointsHash()));
    }

    /**
     * Returns a copy without obsolete exclusions. An endpoint's exclusion is obsolete in two cases:
     *
     * <ul>
     * <li>The active endpoint has {@linkplain #isAdoptedBy switched} to the same routes and settings.
     * <li>The excluded endpoint has been reconfigured, and no other endpoint has its old definition.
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

    /** Returns a copy that readmits all endpoints with the same routes and settings as {@code offer}. */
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
