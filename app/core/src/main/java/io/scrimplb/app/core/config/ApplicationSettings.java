package io.scrimplb.app.core.config;

import io.scrimplb.app.model.application.RolloutSettings;
import io.scrimplb.proxy.filter.BodyLimitFilter;
import io.scrimplb.proxy.filter.ErrorPagesFilter;
import io.scrimplb.proxy.filter.LogFilter;
import io.scrimplb.proxy.filter.TemporaryRedirect;
import io.scrimplb.proxy.filter.TraceFilter;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.CompressSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.HealthSpec;
import io.scrimplb.proxy.spec.QueueSpec;
import java.util.List;

/**
 * The settings that control how a load balancer handles an application's requests.
 *
 * @param balance how endpoints are chosen
 * @param health how failing endpoints are detected
 * @param queue the request limit per endpoint and the queueing of excess requests
 * @param filters the filters applied to every request, in order
 * @param rollout how traffic moves to new versions
 */
public record ApplicationSettings(
        BalancePolicy balance, HealthSpec health, QueueSpec queue, List<FilterSpec> filters, RolloutSettings rollout) {
    public ApplicationSettings {
        filters = List.copyOf(filters);
    }

    /** Returns whether a load balancer announces this key to its parents. */
    public static boolean isForParents(String key) {
        return !SettingsSchema.names(Setting.Trait.NOT_FOR_PARENTS).contains(key);
    }

    /**
     * Returns whether {@code key} is a security setting, such as {@code filters}. An application with an invalid
     * security setting is not served.
     */
    public static boolean protects(String key) {
        return SettingsSchema.names(Setting.Trait.PROTECTIVE).contains(key);
    }

    /**
     * Returns whether both settings have the same filters in the same order, ignoring logging, tracing, compression and
     * error pages.
     */
    public boolean hasFiltersOf(ApplicationSettings other) {
        return filters.equals(other.filters) || decidingFilters().equals(other.decidingFilters());
    }

    /**
     * Returns whether this filter requires blocking the application's routes after the application stops. For example,
     * a password-protected {@code /admin} must not fall through to a public application at {@code /}.
     */
    public static boolean outlastsItsApplication(FilterSpec filter) {
        return filter.protects() && !(filter.unconditional() instanceof BodyLimitFilter);
    }

    /** Returns the filters that can reject or modify requests before they reach the application. */
    private List<FilterSpec> decidingFilters() {
        return filters.stream()
                .filter(filter -> !(filter instanceof LogFilter
                        || filter instanceof TraceFilter
                        || filter instanceof TemporaryRedirect
                        || filter instanceof CompressSpec
                        || filter instanceof ErrorPagesFilter))
                .toList();
    }

    /** Returns the keys whose values differ between these settings and {@code other}. */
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
