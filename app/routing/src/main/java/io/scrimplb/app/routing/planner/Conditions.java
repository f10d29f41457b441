package io.scrimplb.app.routing.planner;

import io.scrimplb.app.model.application.Coverage;
import io.scrimplb.membership.Claims;
import io.scrimplb.proxy.spec.Condition;
import io.scrimplb.proxy.spec.ConditionalSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Narrows the conditions of access filters. Where a result cannot be expressed, the filter applies to more requests. */
final class Conditions {

    private Conditions() {}

    static Condition of(List<String> domains, List<String> paths) {
        return new Condition(domains, paths, List.of(), List.of(), List.of(), List.of(), Map.of());
    }

    /** Returns a filter for only those of its requests that also match a condition, or empty if there are none. */
    static Optional<FilterSpec> within(FilterSpec filter, Condition limit) {
        ConditionalSpec wide = expanded(filter);
        return intersect(wide.when(), limit).map(when -> compact(when, wide.unless(), wide.filter()));
    }

    /** Returns a filter for the same requests, whatever their host and path. */
    static FilterSpec onAllUrls(FilterSpec filter) {
        ConditionalSpec spec = expanded(filter);
        Condition when = spec.when();
        return compact(
                new Condition(
                        List.of(), List.of(), List.of(), List.of(), when.methods(), when.clients(), when.headers()),
                spec.unless(),
                spec.filter());
    }

    /**
     * Returns filters for those requests of a filter to which none of the others applies.
     *
     * @param appliesToAll tests whether the {@code when} of another filter matches all requests that are of interest
     */
    static List<FilterSpec> apartFrom(FilterSpec filter, List<FilterSpec> others, Predicate<FilterSpec> appliesToAll) {
        List<FilterSpec> meeting = others.stream()
                .filter(other -> within(filter, expanded(other).when()).isPresent())
                .toList();
        List<FilterSpec> parts = new ArrayList<>();
        except(filter, meeting, appliesToAll).ifPresent(parts::add);
        for (FilterSpec other : meeting) {
            List<FilterSpec> rest =
                    meeting.stream().filter(third -> !third.equals(other)).toList();
            for (Condition exemption : expanded(other).unless()) {
                within(filter, exemption)
                        .flatMap(exempt -> except(exempt, rest, appliesToAll))
                        .ifPresent(parts::add);
            }
        }
        return parts;
    }

    private static Optional<FilterSpec> except(
            FilterSpec filter, List<FilterSpec> others, Predicate<FilterSpec> appliesToAll) {
        if (others.stream().anyMatch(appliesToAll)) {
            return Optional.empty();
        }
        ConditionalSpec spec = expanded(filter);
        List<Condition> unless = new ArrayList<>(spec.unless());
        others.forEach(other -> unless.add(expanded(other).when()));
        return Optional.of(compact(spec.when(), unless, spec.filter()));
    }

    private static Optional<Condition> intersect(Condition first, Condition second) {
        List<String> domains = narrower(first.domains(), second.domains(), Claims::covers);
        List<String> paths = narrower(first.paths(), second.paths(), (prefix, path) -> Coverage.isBelow(path, prefix));
        boolean isDisjoint = (domains.isEmpty() && !first.domains().isEmpty())
                || (paths.isEmpty() && !first.paths().isEmpty());
        return isDisjoint
                ? Optional.empty()
                : Optional.of(new Condition(
                        domains,
                        paths,
                        either(first.exactPaths(), second.exactPaths()),
                        either(first.suffixes(), second.suffixes()),
                        either(first.methods(), second.methods()),
                        either(first.clients(), second.clients()),
                        first.headers().isEmpty() ? second.headers() : first.headers()));
    }

    /** Returns the values of each list that a value of the other list covers. An empty list covers all. */
    private static List<String> narrower(List<String> first, List<String> second, BiPredicate<String, String> covers) {
        if (first.isEmpty() || second.isEmpty()) {
            return either(first, second);
        }
        return Stream.concat(
                        first.stream().filter(value -> second.stream().anyMatch(wider -> covers.test(wider, value))),
                        second.stream().filter(value -> first.stream().anyMatch(wider -> covers.test(wider, value))))
                .distinct()
                .toList();
    }

    private static List<String> either(List<String> first, List<String> second) {
        return first.isEmpty() ? second : first;
    }

    private static ConditionalSpec expanded(FilterSpec filter) {
        return filter instanceof ConditionalSpec conditional
                ? conditional
                : new ConditionalSpec(Condition.ALWAYS, List.of(), filter);
    }

    static FilterSpec compact(Condition when, List<Condition> unless, FilterSpec filter) {
        return when.equals(Condition.ALWAYS) && unless.isEmpty() ? filter : new ConditionalSpec(when, unless, filter);
    }
}
