package io.scrimplb.app.routing.planner;

import io.scrimplb.app.model.application.Coverage;
import io.scrimplb.app.model.application.Restriction.Layer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Compares one {@link Offer} with one {@link Guard}. Each recorded protection must be {@linkplain #isKept kept},
 * {@linkplain #isReplaced replaced} or {@linkplain #endedMillis ended}; see "The rule of the guards" in {@code
 * architecture.md}. An omission is none of these.
 */
final class GuardRule {

    private final Guard guard;
    private final Offer offer;
    private final List<Protection> recorded;

    GuardRule(Guard guard, Offer offer) {
        this.guard = guard;
        this.offer = offer;
        this.recorded = guard.inForce();
    }

    /** Returns the protection that the offer has lost on the guard's route. Each element has only the paths that lack it. */
    List<Protection> lost() {
        List<Protection> lost = new ArrayList<>();
        for (Protection entry : recorded) {
            if (!isKept(entry) && endedMillis(entry).isEmpty() && !isTurnedOff(entry)) {
                entry.coverage().parts().stream()
                        .filter(part -> part.overlaps(guard.route()) && !isReplaced(entry, part))
                        .forEach(part -> lost.add(entry.withCoverage(part)));
            }
        }
        return lost;
    }

    // ---- Kept: the same filter is there, in any layer.

    private boolean isKept(Protection entry) {
        return offer.hashes().contains(entry.hash());
    }

    // ---- Replaced: a newer filter of the same kind, which was not there before, covers the same paths.

    private boolean isReplaced(Protection entry, Coverage part) {
        return offer.protections().stream()
                .anyMatch(offered -> covers(offered, entry, part) && isNew(offered, entry, part));
    }

    private boolean isWhollyReplaced(Protection entry) {
        return entry.coverage().parts().stream().allMatch(part -> isReplaced(entry, part));
    }

    private boolean covers(Protection offered, Protection entry, Coverage part) {
        return offered.restriction().covers(entry.restriction().withCoverage(part), guard.route());
    }

    private boolean isNew(Protection offered, Protection entry, Coverage part) {
        if (offered.configMillis() != 0 && offered.configMillis() < entry.configMillis()) {
            // The filters of a restored configuration file do not become new when a container is re-created.
            return false;
        }
        Optional<Protection> known = find(offered);
        long since = known.map(Protection::sinceMillis).orElse(offered.timeMillis());
        if (offered.layer() == entry.layer()) {
            // A variable or an included file changes a filter without changing the time of its definition.
            boolean hasChangedInPlace = known.isEmpty()
                    && offer.present()
                    && since == entry.timeMillis()
                    && offered.application().equals(entry.application());
            // A route that the application has left still has the filter from then, which was never there beside the
            // entry.
            boolean returns = known.filter(former -> former.timeMillis() < entry.sinceMillis())
                    .isPresent();
            return (returns ? offered.timeMillis() : since) > entry.timeMillis() || hasChangedInPlace;
        }
        if (offered.layer() == Layer.OVERRIDE) {
            // Whoever moves a filter to the console sets it there first, and deletes the label afterwards.
            return since > entry.sinceMillis();
        }
        // A layer that has had such a filter all along has not taken over, even if that filter changes.
        return since > entry.timeMillis()
                && recorded.stream().noneMatch(other -> other.layer() == offered.layer() && covers(other, entry, part));
    }

    private Optional<Protection> find(Protection offered) {
        return recorded.stream()
                .filter(entry -> entry.key().equals(offered.key()))
                .findFirst();
    }

    // ---- Ended: the operator has said so. Commands and the console have already ended their entries; see Ending.

    /** Returns the time of the key {@code public}, or of the constraint's label, if that ends an entry. */
    private OptionalLong endedMillis(Protection entry) {
        if (yieldsToPublic(entry) && offer.publicMillis().orElse(-1) > entry.timeMillis()) {
            return offer.publicMillis();
        }
        return offer.labelled().stream()
                .filter(origin -> entry.layer() == Layer.CONSTRAINT)
                .filter(origin -> origin.configMillis() == 0 || origin.configMillis() >= entry.configMillis())
                .mapToLong(origin -> Math.max(origin.timeMillis(), origin.configMillis()))
                .filter(millis -> millis >= entry.timeMillis())
                .findFirst();
    }

    /** A key that already stood may have been forgotten. */
    static boolean yieldsToPublic(Protection entry) {
        return entry.layer() != Layer.OVERRIDE && !entry.despitePublic();
    }

    /** The console's {@code remove-filters} and {@code replace} hold for as long as they stand, and end no entry. */
    private boolean isTurnedOff(Protection entry) {
        return entry.layer() != Layer.OVERRIDE && offer.turnedOff().contains(entry.kind());
    }

    // ---- Exporting

    /** Returns the entries that the offer has not replaced. */
    List<Protection> unreplaced() {
        return recorded.stream()
                .filter(entry -> isKept(entry) || !isWhollyReplaced(entry))
                .toList();
    }

    /** Returns the offered filters that replace an entry, or would if they were new. */
    List<Protection> successors() {
        return offer.protections().stream()
                .filter(offered -> recorded.stream()
                        .filter(entry -> !isKept(entry))
                        .anyMatch(entry ->
                                entry.coverage().parts().stream().anyMatch(part -> covers(offered, entry, part))))
                .toList();
    }

    // ---- Recording

    /** A filter that is too old to replace a lost one stays unrecorded, so that it is new once its file is saved again. */
    boolean isTooOld(Protection offered) {
        return find(offered).isEmpty()
                && lost().stream()
                        .anyMatch(
                                entry -> entry.layer() == offered.layer() && covers(offered, entry, entry.coverage()));
    }

    /**
     * Returns the guard after the route has been served with the offer.
     *
     * @param othersSayPublic whether another definition of the route has the key {@code public}
     */
    Guard afterServing(boolean othersSayPublic) {
        Guard next = guard.with(offer.protections().stream()
                .filter(offered -> !isTooOld(offered))
                .map(offered -> offered.withDespitePublic(offer.publicMillis().isPresent()
                        || (othersSayPublic
                                && find(offered).map(Protection::despitePublic).orElse(true))))
                .toList());
        Set<String> offered = offer.protections().stream().map(Protection::key).collect(Collectors.toSet());
        // A filter that is too old to be recorded must not leave the route without any entry.
        boolean areRecorded =
                next.inForce().stream().map(Protection::key).toList().containsAll(offered);

        List<Protection> endings = new ArrayList<>();
        for (Protection entry : recorded) {
            // What a limited machine says holds only for its own endpoints.
            if (!offered.contains(entry.key()) && (entry.limited() || !offer.limited())) {
                boolean isSucceeded = isKept(entry) || isWhollyReplaced(entry);
                if (isSucceeded && areRecorded) {
                    endings.add(entry.endedAt(entry.timeMillis()));
                } else if (!isKept(entry)) {
                    endedMillis(entry).ifPresent(millis -> endings.add(entry.endedAt(millis)));
                }
            }
        }
        return next.with(endings);
    }
}
