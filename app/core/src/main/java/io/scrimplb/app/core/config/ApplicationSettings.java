package io.scrimplb.app.core.config;

import io.scrimplb.app.model.application.RolloutSettings;
import io.scrimplb.proxy.filter.BodyLimitFilter;
import io.scrimplb.proxy.filter.ErrorPagesFilter;
import io.scrimplb.proxy.filter.LogFilter;
import io.scrimplb.proxy.filter.TraceFilter;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.CompressSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.HealthSpec;
import io.scrimplb.proxy.spec.QueueSpec;
import java.util.List;

/**
 * How a load balancer treats the requests of an application.
 *
 * @param balance how endpoints are chosen
 * @param health how to notice endpoints that do not work
 * @param queue how many requests an endpoint gets, and which wait
 * @param filters applied to every request, in this order
 * @param rollout how new versions get requests
 */
public record ApplicationSettings(
        BalancePolicy balance, HealthSpec health, QueueSpec queue, List<FilterSpec> filters, RolloutSettings rollout) {
    public ApplicationSettings {
        filters = List.copyOf(filters);
    }

    /** Whether a load balancer announces this key to its parents. */
    public static boolean isForParents(String key) {
        return !SettingsSchema.names(Setting.Trait.NOT_FOR_PARENTS).contains(key);
    }

    /** Whether a key protects the application. */
    public static boolean protects(String key) {
        return SettingsSchema.names(Setting.Trait.PROTECTIVE).contains(key);
    }

    /** Whether both have the same filters in the same order, apart from those for logging, tracing, compression and error pages. */
    public boolean hasFiltersOf(ApplicationSettings other) {
        return filters.equals(other.filters) || decidingFilters().equals(other.decidingFilters());
    }

    /**
     * Returns whether this filter causes the routes of its application to stay closed after the application has gone.
     * That is true of every protecting filter except the body size limit, which only expresses what this particular
     * application can handle.
     */
    public static boolean outlastsItsApplication(FilterSpec filter) {
        return filter.protects() && !(filter.unconditional() instanceof BodyLimitFilter);
    }

    /** The filters that can affect which requests reach the application, and in what form. */
    private List<FilterSpec> decidingFilters() {
        return filters.stream()
                .filter(filter -> !(filter instanceof LogFilter
                        || filter instanceof TraceFilter
                        || filter instanceof CompressSpec
                        || filter instanceof ErrorPagesFilter))
                .toList();
    }

    /** The keys whose values differ from those of other settings. */
    public List<String> differences(ApplicationSettings other) {
        if (equals(other)) {
            return List.of();
        }
        return SettingsSchema.ALL.stream()
                .filter(setting ->
                        !setting.value().apply(this).equals(setting.value().apply(other)))
                .map(setting -> setting.key().name())
                .toList();
    }
}
