package io.scrimplb.app.routing.loss;

import io.scrimplb.app.model.application.AuthSpec;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.app.platform.store.LostProtection;
import io.scrimplb.app.routing.loss.LossReports.Settings;
import io.scrimplb.app.routing.planner.Definition;
import io.scrimplb.app.routing.planner.InheritedFilter;
import io.scrimplb.app.routing.planner.Plan;
import io.scrimplb.io.KebabCase;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.ConditionalSpec;
import io.scrimplb.proxy.spec.DenySpec;
import io.scrimplb.proxy.spec.FilterSpec;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Stream;

/** Tells which protection an edit would remove or widen, so that the console can ask before it. Stateless. */
public final class LossPrediction {
    private LossPrediction() {}

    /**
     * Returns what the applications in a trial plan have lost since the present one, including what they inherit. An
     * application that is removed or closed loses nothing, because it is not served.
     *
     * @param overridden the applications whose overrides are edited. They count even if they have yet to appear
     */
    public static List<LostProtection> between(
            Plan present, ApplicationDefaults before, Plan trial, ApplicationDefaults after, List<String> overridden) {
        Set<String> remaining = new TreeSet<>(overridden);
        remaining.removeAll(present.definitionsInForce().keySet());
        remaining.addAll(trial.definitionsInForce().keySet());
        trial.closedHeirs().values().forEach(remaining::removeAll);
        return losses(remaining, filtersIn(present, before), filtersIn(trial, after));
    }

    private static Function<String, List<FilterSpec>> filtersIn(Plan plan, ApplicationDefaults defaults) {
        var own = LossReports.filtersIn(new Settings(defaults, List.of()), plan.definitionsInForce());
        return name -> Stream.concat(
                        Stream.of(name),
                        plan.inherited().getOrDefault(name, List.of()).stream().map(InheritedFilter::from))
                .distinct()
                .flatMap(each -> own.apply(each).stream())
                .toList();
    }

    /** Like {@link #between}, for an edit of settings alone. It needs no plan, and ignores inheritance. */
    public static List<LostProtection> of(
            Settings before, Settings after, Map<String, Definition> inForce, List<String> overridden) {
        Set<String> names = new TreeSet<>(inForce.keySet());
        names.addAll(overridden);
        after.definitions().forEach(application -> names.add(application.name()));
        return losses(names, LossReports.filtersIn(before, inForce), LossReports.filtersIn(after, inForce));
    }

    private static List<LostProtection> losses(
            Set<String> names, Function<String, List<FilterSpec>> had, Function<String, List<FilterSpec>> left) {
        return names.stream()
                .map(name -> compare(name, had.apply(name), left.apply(name)))
                .filter(loss -> !loss.protection().isEmpty() || loss.widened())
                .toList();
    }

    private static LostProtection compare(String application, List<FilterSpec> had, List<FilterSpec> left) {
        Map<String, Set<String>> admitted = admittedBy(had);
        Map<String, Set<String>> remaining = admittedBy(left);
        boolean longerList = remaining.entrySet().stream()
                .anyMatch(list -> admitted.containsKey(list.getKey())
                        && !admitted.get(list.getKey()).containsAll(list.getValue()));
        // A user must be on each list of a login, so the login admits more users without one of them.
        boolean fewerLists = Check.of(left).stream().anyMatch(check -> check.kind() == Check.Kind.LOGIN)
                && Stream.of("emails", "groups")
                        .anyMatch(kind -> admitted.containsKey(kind) && !remaining.containsKey(kind));
        return new LostProtection(application, kindsLost(had, left), longerList || fewerLists);
    }

    /** Returns the entries of each kind of list that admits somebody. A kind that no filter has is missing. */
    private static Map<String, Set<String>> admittedBy(List<FilterSpec> filters) {
        Map<String, Set<String>> lists = new HashMap<>();
        BiConsumer<String, String> add = (kind, entry) ->
                lists.computeIfAbsent(kind, first -> new HashSet<>()).add(entry);
        for (FilterSpec filter : filters) {
            if (filter.unconditional() instanceof AllowSpec allow) {
                allow.networks().forEach(network -> add.accept("networks", network));
            } else if (filter.unconditional() instanceof AuthSpec auth) {
                auth.users().forEach((user, hash) -> add.accept("users", user + ':' + hash));
                auth.emails().forEach(email -> add.accept("emails", email));
                auth.groups().forEach(group -> add.accept("groups", group));
            }
        }
        return lists;
    }

    /** Unlike an alert, a warning before an edit is cheap, so deny lists and fixed refusals count too. */
    private static List<String> kindsLost(List<FilterSpec> had, List<FilterSpec> left) {
        List<Check> remaining = Check.of(left);
        Stream<String> ofChecks = Check.of(had).stream()
                .filter(check -> !check.isEnforcedBy(remaining))
                .map(check -> check.kind() == Check.Kind.ALLOW_LIST ? "allow" : KebabCase.of(check.kind()));
        Stream<String> ofDenyLists = denials(left).containsAll(denials(had)) ? Stream.empty() : Stream.of("deny");
        return Stream.concat(ofChecks, ofDenyLists).distinct().toList();
    }

    /** Returns one filter for each network of each deny list. */
    private static Set<FilterSpec> denials(List<FilterSpec> filters) {
        Set<FilterSpec> denials = new HashSet<>();
        for (FilterSpec filter : filters) {
            if (filter.unconditional() instanceof DenySpec list) {
                for (String network : list.networks()) {
                    var one = new DenySpec(List.of(network));
                    denials.add(
                            filter instanceof ConditionalSpec limited
                                    ? new ConditionalSpec(limited.when(), limited.unless(), one)
                                    : one);
                }
            }
        }
        return denials;
    }
}
