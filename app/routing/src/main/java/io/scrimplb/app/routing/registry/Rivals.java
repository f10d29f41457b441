package io.scrimplb.app.routing.registry;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.scrimplb.app.routing.rollout.RolloutState;
import java.util.Collection;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * What competes with a protected application. Only a new definition reopens a {@link ClosedPath}, so one that was already waiting has to be
 * recognised, also after a restart. Immutable.
 *
 * @param waiting names of the applications that have asked for one of its routes, and a {@link Mark} for each offer with its own name that
 *     was left out. They do not get its routes
 * @param earlier names of the applications of other tenants that had one of its routes before it. They keep that route
 */
public record Rivals(
        @JsonInclude(NON_DEFAULT) List<String> waiting,
        @JsonInclude(NON_DEFAULT) List<String> earlier) {
    public static final Rivals NONE = new Rivals(List.of(), List.of());

    /** Entries in each list. Further ones are not recorded. */
    static final int MAX_LISTED = 20;

    /** Many replicas can have one definition. Their marks must leave room for other rivals. */
    private static final int MAX_MARKS_PER_DEFINITION = 4;

    /**
     * An offer that was left out.
     *
     * @param definition its {@link Offer#definitionHash}
     * @param endpoints its {@link Offer#endpointsHash}
     * @param inForce the {@link Offer#endpointsHash} of the offer whose filters were in force. If those endpoints offer this definition,
     *     the owner has changed the filters on purpose. Empty if the offer has another owner
     * @param decidedAt the {@link RolloutState#decidedAt} at that time. A later decision for its version makes it a new definition
     */
    private record Mark(String definition, String endpoints, String inForce, long decidedAt, String source) {
        private static final Pattern TEXT = Pattern.compile("(\\w*)/(\\w*)/(\\w*)(?:@(\\d{1,18}))?/(.*)");

        Mark(Offer rival, String inForce, long decidedAt) {
            this(rival.definitionHash(), rival.endpointsHash(), inForce, decidedAt, rival.source());
        }

        /** Parses an element of {@link Rivals#waiting}. Returns nothing if that is the name of an application. */
        static Stream<Mark> parse(String text) {
            Matcher parts = TEXT.matcher(text);
            if (!parts.matches()) {
                return Stream.empty();
            }
            long decidedAt = parts.group(4) == null ? 0 : Long.parseLong(parts.group(4));
            return Stream.of(new Mark(parts.group(1), parts.group(2), parts.group(3), decidedAt, parts.group(5)));
        }

        String text() {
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
    }

    Rivals and(Rivals other) {
        return new Rivals(
                Stream.concat(waiting.stream(), other.waiting.stream()).toList(),
                Stream.concat(earlier.stream(), other.earlier.stream()).toList());
    }

    Rivals withWaiting(String rival) {
        return earlier.contains(rival) ? this : and(new Rivals(List.of(rival), List.of()));
    }

    Rivals withEarlier(String rival) {
        return waiting.contains(rival) ? this : and(new Rivals(List.of(), List.of(rival)));
    }

    /** Adds an offer that is left out because its filters differ from those of the offer in force. */
    Rivals withWaiting(Offer rival, Offer inForce, long decidedAt) {
        boolean hasRoom = marksOf(rival).count() < MAX_MARKS_PER_DEFINITION;
        return hasRoom ? withWaiting(new Mark(rival, inForce.endpointsHash(), decidedAt).text()) : this;
    }

    /** Adds an offer that is left out because it has another owner. */
    Rivals withForeign(Offer rival) {
        return keepsOut(rival) ? this : withWaiting(new Mark(rival, "", 0).text());
    }

    /** Whether all entries of an offer have a definition that was left out, whatever their address, version and source are now. */
    boolean keepsOut(Offer offer) {
        return !waiting.isEmpty()
                && (isForeign(offer)
                        || offer.byEndpoint().stream()
                                .allMatch(entry -> leftOutAfter(entry).isPresent()));
    }

    /** Whether an offer was left out because it has another owner. */
    boolean isForeign(Offer offer) {
        return marksOf(offer).anyMatch(Mark::isForeign);
    }

    /** The {@link RolloutState#decidedAt} at the time when an entry was left out; empty if it is not left out. */
    OptionalLong leftOutAfter(Offer entry) {
        return waiting.isEmpty() || isAdoptedBy(entry)
                ? OptionalLong.empty()
                : marksOf(entry).mapToLong(Mark::decidedAt).max();
    }

    /** Forgets the definitions whose version a person has asked for since they were left out. */
    Rivals withoutAskedFor(Collection<Offer> entries, RolloutState decisions) {
        return without(mark -> !mark.isForeign()
                && entries.stream()
                        .anyMatch(entry -> decisions.isAskedFor(entry.terms().version(), mark.decidedAt())
                                && mark.hasDefinitionOf(entry)));
    }

    /** Whether the endpoints whose filters were in force now have a definition that was left out. */
    private boolean isAdoptedBy(Offer offer) {
        return !offer.endpoints().isEmpty()
                && marksOf(offer).anyMatch(mark -> mark.inForce().equals(offer.endpointsHash()));
    }

    /** Forgets the definitions that were adopted, and those that their sources have replaced and nobody else offers. */
    Rivals withoutSettled(Collection<Offer> offers) {
        return without(mark -> {
            List<Offer> same = offers.stream().filter(mark::hasDefinitionOf).toList();
            return same.isEmpty()
                    ? offers.stream().anyMatch(mark::hasOriginOf)
                    : same.stream().anyMatch(this::isAdoptedBy);
        });
    }

    /** Forgets that the definition of an offer was left out. */
    Rivals without(Offer offer) {
        return without(mark -> mark.hasDefinitionOf(offer));
    }

    private Rivals without(Predicate<Mark> ended) {
        return new Rivals(
                waiting.stream()
                        .filter(rival -> Mark.parse(rival).noneMatch(ended))
                        .toList(),
                earlier);
    }

    private Stream<Mark> marksOf(Offer offer) {
        String prefix = offer.definitionHash() + '/';
        return waiting.stream().filter(rival -> rival.startsWith(prefix)).flatMap(Mark::parse);
    }

    int chars() {
        return Stream.concat(waiting.stream(), earlier.stream())
                .mapToInt(String::length)
                .sum();
    }
}
