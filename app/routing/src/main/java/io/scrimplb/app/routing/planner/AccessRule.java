package io.scrimplb.app.routing.planner;

import io.scrimplb.app.model.application.Coverage;
import io.scrimplb.app.model.application.Restriction;
import io.scrimplb.app.model.application.Route;
import io.scrimplb.proxy.filter.ClosedFilter;
import io.scrimplb.proxy.spec.Condition;
import io.scrimplb.proxy.spec.ConditionalSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * A restriction as {@link Inheritance} passes it from one application to another.
 *
 * @param restriction as the first application has it
 * @param filter what enforces it, with the conditions that it has got on the way. It answers 503 if the real filter is
 *     lost, or is known only to a child load balancer
 * @param owner the name of the first application
 * @param guard the guarded route that has lost the filter, if it is lost
 */
record AccessRule(Restriction restriction, FilterSpec filter, String owner, Optional<Route> guard) {

    /** What a visitor gets in place of a filter that cannot be enforced. */
    private static final FilterSpec CLOSED = new ClosedFilter("this page is closed");

    /** Returns a rule that answers 503 wherever a restriction should apply. */
    static AccessRule closing(Restriction restriction, String owner, Optional<Route> guard) {
        return new AccessRule(restriction, closing(restriction), owner, guard);
    }

    static FilterSpec closing(Restriction restriction) {
        return Conditions.compact(restriction.coverage().toCondition(), List.of(), CLOSED);
    }

    /** Returns the rules of a definition and its override. */
    static List<AccessRule> of(Candidate candidate, RegistryPolicy policy) {
        if (!candidate.isProtected()) {
            return List.of();
        }
        Map<String, List<FilterSpec>> specs = new HashMap<>();
        policy.claims()
                .defaults()
                .withoutDefaults(candidate.application())
                .accessFilters()
                .forEach(filter -> specs.put(filter.accessHash(), filter.specs()));
        return candidate.restrictions(policy).stream()
                .flatMap(restriction -> specs.getOrDefault(restriction.hash(), List.of(closing(restriction))).stream()
                        .map(spec -> new AccessRule(restriction, spec, candidate.name(), Optional.empty())))
                .toList();
    }

    Restriction.Kind kind() {
        return restriction.kind();
    }

    boolean isClosed() {
        return filter.unconditional().equals(CLOSED);
    }

    /** Returns whether a child load balancer has the filter. */
    boolean isAtChild() {
        return isClosed() && guard.isEmpty();
    }

    AccessRule with(FilterSpec other) {
        return new AccessRule(restriction, other, owner, guard);
    }

    Stream<AccessRule> within(Condition limit) {
        return Conditions.within(filter, limit).stream().map(this::with);
    }

    /** Returns whether the rule applies to every request of a route, without exemptions. */
    boolean appliesToAll(Route route) {
        return Coverage.of(filter).includes(route)
                && !(filter instanceof ConditionalSpec conditional
                        && !conditional.unless().isEmpty());
    }

    /**
     * Returns this rule for the requests that meet none of the other rules' identity filters, if it is one itself. A
     * request carries only one identity, apart from those that one application asks for together.
     */
    Stream<AccessRule> yieldingTo(List<AccessRule> others, Predicate<FilterSpec> appliesToAll) {
        if (kind() != Restriction.Kind.IDENTITY) {
            return Stream.of(this);
        }
        List<FilterSpec> rivals = others.stream()
                .filter(other ->
                        other.kind() == kind() && !other.restriction.equals(restriction) && !other.owner.equals(owner))
                .map(AccessRule::filter)
                .toList();
        return Conditions.apartFrom(filter, rivals, appliesToAll).stream().map(this::with);
    }
}
