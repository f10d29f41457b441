package io.scrimplb.app.routing.registry;

import io.scrimplb.app.process.Difference;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/** Makes offers of the applications in the load balancer's own configuration. Checks only those that have changed. Not thread-safe. */
final class StaticOffers {

    private final OfferIntake intake;
    private final ApplicationTable table;
    private List<StaticApplication> present = List.of();

    StaticOffers(OfferIntake intake, ApplicationTable table) {
        this.intake = intake;
        this.table = table;
    }

    /** A copy for copies of the tables. */
    StaticOffers(StaticOffers original, OfferIntake intake, ApplicationTable table) {
        this(intake, table);
        present = original.present;
    }

    /**
     * @param complete false if some may be missing by accident
     * @return whether anything has changed
     */
    boolean replace(List<StaticApplication> next, boolean complete, Instant now) {
        Set<String> changed =
                Difference.by(StaticApplication::name, present, next).keys(StaticApplication::name);
        present = List.copyOf(next);
        if (!changed.isEmpty()) {
            update(changed::contains, changed, complete, now);
        }
        return !changed.isEmpty();
    }

    /** Checks some of them again, because the policy has changed. */
    void check(Predicate<String> names, Instant now) {
        update(names, Set.of(), true, now);
    }

    private void update(Predicate<String> names, Set<String> mayBeGone, boolean complete, Instant now) {
        // The refusal of one is only renewed if that one is checked.
        boolean all = table.refusals().containsKey(Offer.STATIC);
        Map<String, Offer> offers = new LinkedHashMap<>();
        for (StaticApplication application : present) {
            if (all || names.test(application.name())) {
                offers.putIfAbsent(application.name(), intake.fromFile(application));
            }
        }
        table.replace(Offer.STATIC, mayBeGone, offers, name -> complete, now);
    }
}
