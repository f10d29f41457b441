package io.scrimplb.app.hosting.containers;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.AuthSpec;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.proxy.spec.AccessSpec;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.Condition;
import io.scrimplb.proxy.spec.ConditionalSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What Traefik's labels will publish once the operator confirms them.
 *
 * @param applications the applications by the name of their service
 * @param notes the differences from Traefik
 */
record UnconfirmedRoutes(Set<String> warnings, Map<String, List<Application>> applications, Set<String> notes) {
    static final UnconfirmedRoutes NONE = new UnconfirmedRoutes(Set.of(), Map.of(), Set.of());

    /** Returns the warnings, one line for each application, and the notes, or nothing if there is nothing to confirm. */
    List<String> lines(ApplicationDefaults defaults) {
        Set<String> routes = new TreeSet<>();
        applications.forEach((service, ofService) ->
                ofService.forEach(application -> routes.add(service + ": " + routes(application) + " ("
                        + defaults.of(application)
                                .map(settings -> exposure(settings.filters()))
                                .orElse("closed by an invalid filter")
                        + ")")));
        return routes.isEmpty()
                ? List.of()
                : Stream.of(warnings, routes, notes).flatMap(Set::stream).toList();
    }

    private static String routes(Application application) {
        List<String> domains = application.domains().isEmpty() ? List.of("*") : application.domains();
        return domains.stream()
                .flatMap(domain -> application.paths().stream().map(domain::concat))
                .collect(Collectors.joining(", "));
    }

    /** Describes who can pass the filters. */
    private static String exposure(List<FilterSpec> filters) {
        Set<String> limits = new LinkedHashSet<>();
        boolean coversAll = false;
        for (FilterSpec filter : filters) {
            if (filter.unconditional() instanceof AccessSpec access && access.refusesByDefault()) {
                ConditionalSpec conditions = filter instanceof ConditionalSpec conditional
                        ? conditional
                        : new ConditionalSpec(Condition.ALWAYS, List.of(), filter);
                coversAll |= conditions.when().equals(Condition.ALWAYS);
                limits.add(limit(access)
                        + describe(conditions.when())
                        + conditions.unless().stream()
                                .map(unless -> ", except" + describe(unless))
                                .collect(Collectors.joining()));
            }
        }
        if (!coversAll) {
            limits.add(limits.isEmpty() ? "open to everybody" : "otherwise open to everybody");
        }
        return String.join("; ", limits);
    }

    private static String limit(AccessSpec access) {
        if (access instanceof AllowSpec allow) {
            return "only from " + String.join(", ", allow.networks());
        }
        return access instanceof AuthSpec ? "only after a login" : "only with " + access.summary();
    }

    /** Omits the values of headers, which may be secrets. */
    private static String describe(Condition condition) {
        return phrase(" at ", condition.domains())
                + phrase(" below ", condition.paths())
                + phrase(" for ", condition.exactPaths())
                + phrase(" for ", condition.suffixes())
                + phrase(" for ", condition.methods())
                + phrase(" from ", condition.clients())
                + phrase(" with the header ", condition.headers().keySet());
    }

    private static String phrase(String preposition, Collection<String> values) {
        return values.isEmpty() ? "" : preposition + String.join(", ", values);
    }
}
