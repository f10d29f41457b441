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
 * <p>A {@link ClosedPath} is reopened only by a new definition. A definition that was already waiting while the
 * protected application ran is not new, and must not take over when that application stops. Such definitions are
 * recorded here, so that they are also recognised after a restart.
 *
 * @param waiting the rivals that do not get the routes: other applications that have claimed one of them, and offers
 *     for the protected application itself that were left out
 * @param earlier names of other tenants' applications that had one of the routes first, and therefore keep it
 * @param containers the protection that older containers must not replace, for each owner as in {@link Claims#tenant}. They need no mark
 */
public record Rivals(
        @JsonInclude(NON_DEFAULT) List<Rival> waiting,
        @JsonInclude(NON_DEFAULT) List<String> earlier,
        @JsonInclude(NON_DEFAULT) Map<String, ContainerProtection> containers) {
    public static final Rivals NONE = new Rivals(List.of(), List.of(), Map.of());

    /** Maximum number of entries in each list. Further rivals are not recorded. */
    static final int MAX_LISTED = 20;

    /** Limits the marks for replicas with the same definition, so that they leave room for other rivals. */
    private static final int MAX_MARKS_PER_DEFINITION = 4;

    /** An application or an offer that waits for the routes of a protected application. */
    public sealed interface Rival extends Comparable<Rival> {
        /** Returns the form in which the rival is saved and sent to other load balancers. */
        String text();

        /** Reads the {@link #text} of a rival. Any text that is not a mark is the name of an application. */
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
     * Identifies an offer that was left out of its application, because it has different filters or a different owner.
     *
     * @param definition the offer's {@link Offer#definitionHash}
     * @param endpoints the offer's {@link Offer#endpointsHash}
     * @param inForce the {@link Offer#endpointsHash} of the offer whose filters were in force, or empty if the marked
     *     offer has a different owner. If those endpoints later offer the marked definition, the owner has changed the
     *     filters on purpose
     * @param decidedAt the value of {@link RolloutState#decidedAt} when the offer was left out. If a later roll-out
     *     decision asks for the offer's version, the definition counts as new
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

    /** Whether no offer with the name of the application can be kept out. */
    boolean isEmpty() {
        return waiting.isEmpty() && containers.isEmpty();
    }

    /** Takes the protection of containers from other rivals if it is later. */
    Rivals withContainersOf(Rivals other) {
        return and(new Rivals(List.of(), List.of(), other.containers));
    }

    /** Records that the filters of an owner's containers are in force. */
    Rivals withInForce(Claims owner, ContainerProtection present) {
        Map<String, ContainerProtection> next = new HashMap<>(containers);
        next.merge(owner.tenant(), present, ContainerProtection::followedBy);
        return new Rivals(waiting, earlier, next);
    }

    /** The protection that keeps an entry out because its container is older; empty if there is none. */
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

    /** Adds an offer that is left out because its filters differ from those of the offer in force. */
    Rivals withWaiting(Offer rival, Offer inForce, long decidedAt) {
        boolean hasRoom = marksOf(rival).count() < MAX_MARKS_PER_DEFINITION;
        return hasRoom ? with(new Mark(rival, inForce.endpointsHash(), decidedAt)) : this;
    }

    /** Adds an offer that is left out because it has another owner. */
    Rivals withForeign(Offer rival) {
        return keepsOut(rival) ? this : with(new Mark(rival, "", 0));
    }

    /**
     * Returns whether an offer has to stay out, because it was marked for its owner or all its entries have a marked
     * definition. A change of address, version or source makes no difference.
     */
    boolean keepsOut(Offer offer) {
        return !isEmpty()
                && (isForeign(offer)
                        || offer.byEndpoint().stream()
                                .allMatch(entry -> leftOutAfter(entry).isPresent()));
    }

    /** Whether an offer was left out because it has another owner. */
    boolean isForeign(Offer offer) {
        return marksOf(offer).anyMatch(Mark::isForeign);
    }

    /**
     * Returns the latest {@link RolloutState#decidedAt} in the marks for an entry, or empty if the entry is not left
     * out.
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
     * Returns a copy without the marks of definitions whose version an operator has asked for since they were left out.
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
     * Returns whether an offer shows that the endpoints whose filters were in force have switched to a marked
     * definition.
     */
    private boolean isAdoptedBy(Offer offer) {
        return !offer.endpoints().isEmpty()
                && marksOf(offer).anyMatch(mark -> mark.inForce().equals(offer.endpointsHash()));
    }

    /**
     * Returns a copy without obsolete marks. A mark is obsolete if its definition was {@linkplain #isAdoptedBy
     * adopted}, or if its source now offers another definition and nobody offers the marked one.
     */
    Rivals withoutSettled(Collection<Offer> offers) {
        return without(mark -> {
            List<Offer> same = offers.stream().filter(mark::hasDefinitionOf).toList();
            return same.isEmpty()
                    ? offers.stream().anyMatch(mark::hasOriginOf)
                    : same.stream().anyMatch(this::isAdoptedBy);
        });
    }

    /** Returns a copy without the marks for the definition of an offer. */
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
