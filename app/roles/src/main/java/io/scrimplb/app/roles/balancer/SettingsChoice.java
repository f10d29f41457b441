package io.scrimplb.app.roles.balancer;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.config.ClusterSettings;
import io.scrimplb.app.roles.balancer.PublishedSettings.Setting;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides whose settings a load balancer is offered, and finds the copies that the operator should know about. Immutable.
 *
 * <p>A setting holds while any load balancer publishes it. If several do, the latest change leads. The load balancer's own
 * value still wins there; see {@link Adoption}.
 */
final class SettingsChoice {
    private static final int MAX_LISTED = 10;

    /** A setting of another load balancer. */
    record Offered(PublishedSettings author, Setting setting) {
        private static final Comparator<Offered> OLDEST_FIRST = Comparator.<Offered>comparingLong(
                        offered -> offered.setting.changedMillis())
                .thenComparing(offered -> offered.author.id());
    }

    private final PublishedSettings own;
    private final List<PublishedSettings> others;
    private final Map<String, Offered> leading = new LinkedHashMap<>();
    private final List<Offered> withheld = new ArrayList<>();

    SettingsChoice(PublishedSettings own, Collection<PublishedSettings> table) {
        this.own = own;
        this.others = table.stream()
                .filter(entry -> !entry.id().equals(own.id()))
                .sorted(Comparator.comparing(PublishedSettings::id))
                .toList();
        for (PublishedSettings other : others) {
            for (Setting setting : other.settings()) {
                var offered = new Offered(other, setting);
                if (other.withholds(setting.name(), own)) {
                    withheld.add(offered);
                } else {
                    leading.merge(setting.name(), offered, BinaryOperator.maxBy(Offered.OLDEST_FIRST));
                }
            }
        }
    }

    /** Returns the leading version of each setting that other load balancers have. */
    List<Offered> offers() {
        return List.copyOf(leading.values());
    }

    /** Like {@link #offers()}, with the times of the {@link #successors}. */
    List<Offered> offers(Map<Setting, Long> successors) {
        return leading.values().stream()
                .map(offered -> new Offered(
                        offered.author(), offered.setting().notBefore(successors.getOrDefault(offered.setting(), 0L))))
                .toList();
    }

    boolean leads(Setting setting) {
        Offered offered = leading.get(setting.name());
        return offered != null && offered.setting().equals(setting);
    }

    /**
     * Returns the static backends that take the place of outdated copies which this load balancer has deleted, each with a
     * time just after that of the copy's file. That file may have been saved last, and a guard would then hold back the
     * latest edit. The key {@code public} must not become newer in this way.
     */
    Map<Setting, Long> successors(PublishedSettings former, PublishedSettings next) {
        Set<String> kept = next.byName().keySet();
        Map<Setting, Long> successors = new HashMap<>();
        for (Setting copy : former.settings()) {
            if (!kept.contains(copy.name()) && copy.origin().isPresent()) {
                laterThan(copy)
                        .map(Offered::setting)
                        .filter(later -> later.value().findValues("public").isEmpty())
                        .ifPresent(later ->
                                successors.put(later, copy.origin().get().timeMillis() + 1));
            }
        }
        return successors;
    }

    /** Returns the settings that this load balancer has removed, although another one still has a copy that is not newer. */
    Map<String, Long> removalsSince(PublishedSettings former, ClusterSettings present, long nowMillis) {
        Map<String, Long> removals = new TreeMap<>(former.removedMillis());
        former.settings().stream()
                .filter(setting ->
                        !setting.isCertificate() && laterThan(setting).isEmpty())
                .forEach(setting -> removals.put(setting.name(), nowMillis));
        removals.keySet()
                .removeIf(name ->
                        !leading.containsKey(name) || present.values().containsKey(name) || present.isLocal(name));
        return removals;
    }

    private Optional<Offered> laterThan(Setting ours) {
        return Optional.ofNullable(leading.get(ours.name()))
                .filter(theirs -> theirs.setting().changedMillis() > ours.changedMillis()
                        && !theirs.setting().value().equals(ours.value()));
    }

    /** Returns the differences between this load balancer and the others. */
    List<Problem> differences(ClusterSettings present) {
        List<Problem> problems = new ArrayList<>();
        // Each machine may renew a certificate of its own, and an outdated one is reported when it is about to expire.
        List<Setting> comparable = own.settings().stream()
                .filter(setting -> !setting.isCertificate())
                .toList();
        byAuthor(comparable.stream().flatMap(setting -> laterThan(setting).stream()))
                .forEach((other, names) -> problems.add(RoutingProblem.SETTING_OUTDATED.about(
                        own.machine(),
                        arg("other", other.machine()),
                        arg("settings", listed(names)),
                        arg(
                                "line",
                                localSettings(Stream.of(present.localKeys().orElse(List.of()), names, withheldBy(own))
                                        .flatMap(List::stream))))));

        long savedMillis = own.file().map(Origin::timeMillis).orElse(0L);
        for (PublishedSettings other : others) {
            List<String> removed = comparable.stream()
                    .filter(setting -> other.removedMillis().getOrDefault(setting.name(), 0L)
                            > Math.max(savedMillis, setting.changedMillis()))
                    .map(Setting::name)
                    .toList();
            if (!removed.isEmpty()) {
                problems.add(RoutingProblem.SETTING_REMOVED_ELSEWHERE.about(
                        own.machine(), arg("other", other.machine()), arg("settings", listed(removed))));
            }
        }

        byAuthor(withheld.stream().filter(offered -> lacks(offered.setting().name(), present)))
                .forEach((other, names) -> problems.add(RoutingProblem.SETTING_NOT_SHARED.about(
                        other.machine(),
                        arg("other", own.machine()),
                        arg("settings", listed(names)),
                        arg("line", localSettings(withheldBy(other).stream())))));
        return problems;
    }

    private boolean lacks(String setting, ClusterSettings present) {
        return !present.isLocal(setting)
                && !leading.containsKey(setting)
                && own.settings().stream().noneMatch(ours -> ours.name().equals(setting));
    }

    /** Returns the settings for which the default of an author's {@code local-settings} stands. */
    private List<String> withheldBy(PublishedSettings author) {
        return author.settings().stream()
                .map(Setting::name)
                .filter(name -> Stream.concat(others.stream(), Stream.of(own))
                        .anyMatch(reader -> author.withholds(name, reader)))
                .toList();
    }

    /** Returns a problem for each author that has left for good, if it still decides any setting here. */
    List<Problem> leftovers(ClusterSettings present, Predicate<PublishedSettings> hasLeft) {
        if (others.stream().noneMatch(hasLeft)) {
            return List.of();
        }
        Set<String> ours = own.byName().keySet();
        List<Problem> problems = new ArrayList<>();
        byAuthor(leading.values().stream()
                        .filter(offered -> hasLeft.test(offered.author()))
                        .filter(offered -> !ours.contains(offered.setting().name())
                                && !present.isLocal(offered.setting().name()))
                        .filter(offered -> others.stream()
                                .filter(hasLeft.negate())
                                .noneMatch(other -> hasSame(other, offered.setting()))))
                .forEach((other, names) -> problems.add(RoutingProblem.SETTINGS_OF_FORMER_MACHINE.about(
                        other.machine(), arg("settings", listed(names)))));
        return problems;
    }

    private static boolean hasSame(PublishedSettings author, Setting wanted) {
        return author.settings().stream()
                .anyMatch(setting ->
                        setting.name().equals(wanted.name()) && setting.value().equals(wanted.value()));
    }

    private static Map<PublishedSettings, List<String>> byAuthor(Stream<Offered> settings) {
        return settings.collect(Collectors.groupingBy(
                Offered::author,
                () -> new TreeMap<>(Comparator.comparing(PublishedSettings::id)),
                Collectors.mapping(offered -> offered.setting().name(), Collectors.toList())));
    }

    private static String listed(List<String> names) {
        return Problem.listed(names, MAX_LISTED);
    }

    private static String localSettings(Stream<String> names) {
        return names.map(name -> '"' + ClusterSettings.keyOf(name) + '"')
                .distinct()
                .collect(Collectors.joining(", ", "\"local-settings\": [", "]"));
    }
}
