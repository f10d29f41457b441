package io.scrimplb.app.platform.config.settings;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.ApplicationOptions;
import io.scrimplb.app.model.application.RolloutSettings;
import io.scrimplb.app.model.application.SettingsLayer;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.model.schema.ConfigJson;
import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.EndpointPolicy;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.HealthCheckSpec;
import io.scrimplb.proxy.spec.QueueSpec;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * The settings that control how a load balancer handles an application's requests.
 *
 * @param balance how endpoints are chosen
 * @param endpointPolicy health checks, timeouts and connection reuse
 * @param queue the request limit per endpoint and the queueing of excess requests
 * @param filters the filters applied to every request, in order
 * @param rollout how traffic moves to new versions
 * @param wildcards the certificates to order in place of the domains that they cover
 */
public record ApplicationSettings(
        BalancePolicy balance,
        EndpointPolicy endpointPolicy,
        QueueSpec queue,
        List<FilterSpec> filters,
        RolloutSettings rollout,
        List<String> wildcards) {
    private static final Map<String, Function<ApplicationSettings, Object>> GETTERS = Map.ofEntries(
            getter(BalanceSchema.BALANCE, all -> all.balance),
            getter(RolloutSchema.ROLLOUT, all -> all.rollout),
            getter(SettingsSchema.FILTERS, all -> all.filters),
            getter(SettingsSchema.HEALTH, all -> all.endpointPolicy.check()),
            getter(SettingsSchema.MAX_EJECTED, all -> all.endpointPolicy.maxEjectedPercent()),
            getter(SettingsSchema.RETRY_TIMEOUT, all -> all.endpointPolicy.retryTimeout()),
            getter(TimeoutSchema.OWN_TIMEOUTS, all -> all.endpointPolicy.timeouts()),
            getter(SettingsSchema.ALWAYS_REUSE, all -> all.endpointPolicy.reuse() == EndpointPolicy.Reuse.ALWAYS),
            getter(SettingsSchema.REUSE_CONNECTIONS, all -> all.endpointPolicy.reuse() != EndpointPolicy.Reuse.NEVER),
            getter(SettingsSchema.SLOW_START, all -> all.endpointPolicy.slowStart()),
            getter(SettingsSchema.MAX_IN_FLIGHT, all -> all.queue.maxInFlight()),
            getter(SettingsSchema.QUEUE_SIZE, all -> all.queue.maxWaiting()),
            getter(SettingsSchema.QUEUE_TIMEOUT, all -> all.queue.maxWait()));

    public ApplicationSettings {
        filters = List.copyOf(filters);
        wildcards = List.copyOf(wildcards);
    }

    public ApplicationSettings withFilters(List<FilterSpec> others) {
        return new ApplicationSettings(balance, endpointPolicy, queue, others, rollout, wildcards);
    }

    /** Returns whether a load balancer announces this key to its parents. */
    public static boolean isForParents(String key) {
        return !SettingsSchema.names(Setting.Trait.NOT_FOR_PARENTS).contains(key);
    }

    /** Returns {@code next} with the security settings of the definition that it replaces, such as filters and HSTS. */
    public static Application withProtectionOf(Application replaced, Application next) {
        SettingsLayer inherited =
                replaced.options().settings().withKeys(SettingsSchema.names(Setting.Trait.PROTECTIVE)::contains);
        ApplicationOptions options =
                next.options().withSettings(next.options().settings().over(inherited));
        return next.withOptions(
                options.hsts() == null ? options.withHsts(replaced.options().hsts()) : options);
    }

    /**
     * Returns the application as a canary for a percentage of the clients. The version gate is turned off, so that it
     * cannot block the canary.
     */
    public static Application asCanary(Application application, int percent) {
        ObjectNode settings =
                (ObjectNode) ConfigJson.toJson(application.options().settings().written());
        settings.withObjectProperty(RolloutSchema.ROLLOUT.name())
                .put("canary", percent + "%")
                .put("gate", false)
                .remove(RolloutSchema.AUTOMATIC.name());
        return application.withSettings(
                SettingsSchema.toLayer((ConfigNode.Mapping) ConfigJson.toNode(settings, ValueOrigin.DEFAULT)));
    }

    /** Returns the check of <code>health: {}</code>, which only opens a connection. */
    public static Optional<HealthCheckSpec> connectionCheck() {
        String key = SettingsSchema.HEALTH.name();
        ConfigNode empty = ConfigNode.Mapping.empty(ValueOrigin.DEFAULT);
        return SettingsSchema.toLayer(ConfigNode.Mapping.of(empty.origin(), Map.of(key, empty)))
                .find(key, HealthCheckSpec.class);
    }

    /**
     * Returns the keys whose values differ between these settings and {@code other}. The key {@code balance} includes sticky
     * sessions, and {@code filters} includes the settings that filters implement, such as {@code rate-limit}.
     */
    public List<String> differences(ApplicationSettings other) {
        return GETTERS.entrySet().stream()
                .filter(getter ->
                        !getter.getValue().apply(this).equals(getter.getValue().apply(other)))
                .map(Map.Entry::getKey)
                .sorted()
                .toList();
    }

    private static Map.Entry<String, Function<ApplicationSettings, Object>> getter(
            Key<?> key, Function<ApplicationSettings, Object> value) {
        return Map.entry(key.name(), value);
    }
}
