package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.process.Difference;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.Claims;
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
    private List<StaticBackend> present = List.of();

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
    boolean replace(List<StaticBackend> next, boolean complete, Instant now) {
        Set<String> changed = Difference.by(StaticBackend::name, present, next).keys(StaticBackend::name);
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
        List<StaticBackend> checked = present.stream()
                .filter(application -> all || names.test(application.name()))
                .toList();
        checked.forEach(application -> offers.putIfAbsent(application.name(), intake.fromFile(application)));
        table.replace(Offer.STATIC, mayBeGone, offers, name -> complete, now);
        mayBeGone.forEach(name -> table.closed().withdraw(source(name)));
        for (StaticBackend backend : checked) {
            table.closed().define(source(backend.name()), List.of(intake.definition(backend.application())), now);
        }
    }

    /** Replaces the routes of the static backends whose documents cannot be read. */
    void replaceUnreadable(List<Application> closed, Instant now) {
        List<ClosedPaths.Definition> definitions = closed.stream()
                .map(one -> new ClosedPaths.Definition(
                        one.name(), Claims.UNLIMITED, ClosedPath.Place.of(one, true), true, false, false, false))
                .toList();
        table.closed().define(Offer.STATIC, definitions, now);
    }

    /**
     * Returns the source under which {@link ClosedPaths} knows a static backend. Each is a separate source, because
     * static backends change one at a time.
     */
    static String source(String name) {
        return Offer.STATIC + '/' + name;
    }
}
