package io.scrimplb.app.core.config;

import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.proxy.spec.FilterSpec;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Describes one application setting, such as {@code balance}. See {@link SettingsSchema} for the full list.
 *
 * @param key the key for the global default, in {@code load-balancer-config}
 * @param ownKey the key in an application's definition
 * @param value a getter for the effective value, used to compare the settings of two backends
 * @param filters the filters that implement the setting, if any
 */
record Setting(
        Key<?> key,
        Key<?> ownKey,
        Function<ApplicationSettings, Object> value,
        Optional<Filters> filters,
        Set<Trait> traits) {
    enum Trait {
        /** The setting is valid only for HTTP applications. */
        NEEDS_HTTP,
        /** The setting is invalid for UDP applications. */
        NEEDS_CONNECTIONS,
        /**
         * Only the load balancer closest to the application applies this setting. The setting is not announced to
         * parent load balancers.
         */
        NOT_FOR_PARENTS,
        /**
         * The key is valid only in an application's definition. Unlike most keys, it cannot also be used in {@code
         * load-balancer-config} to set a default for all applications.
         */
        NO_DEFAULT,
        /**
         * The setting matters for security, so it must never be lost by accident. If its value is invalid, the
         * application is not served. Redefining the application keeps the setting unless it is explicitly removed.
         */
        PROTECTIVE
    }

    /** Determines the order of filters. Within a phase, filters run in the order of the settings table. */
    enum Phase {
        /** The first phase. Its filters see every request, even one that a later filter rejects. */
        OBSERVE,
        PROCESS,
        /**
         * The phase for rate limits and body size limits. It comes last, so that a request rejected in an earlier phase
         * does not count against a rate limit.
         */
        LIMIT
    }

    /**
     * Describes the filters that implement a setting.
     *
     * @param recognizes tests whether a filter originates from this setting
     */
    record Filters(Phase phase, Predicate<FilterSpec> recognizes, Function<Values, List<FilterSpec>> reader) {}

    static Setting of(Key<?> key, Function<ApplicationSettings, Object> value, Trait... traits) {
        return new Setting(key, key.inherited(), value, Optional.empty(), Set.of(traits));
    }

    /**
     * Creates a setting that adds filters to an application's routes. It always has the trait {@link Trait#NEEDS_HTTP}.
     *
     * @param toFilters converts the value to filters; called only if the key has a value
     */
    static <T> Setting filter(
            Key<T> key,
            Phase phase,
            Predicate<FilterSpec> recognizes,
            Function<T, List<FilterSpec>> toFilters,
            Trait... traits) {
        Filters filters = new Filters(
                phase, recognizes, values -> values.find(key).map(toFilters).orElse(List.of()));
        return new Setting(
                key,
                key.inherited(),
                settings -> settings.filters().stream().filter(recognizes).toList(),
                Optional.of(filters),
                EnumSet.of(Trait.NEEDS_HTTP, traits));
    }

    /** Returns a copy whose application-level key has a different type or description. */
    Setting withOwnKey(Key<?> other) {
        return new Setting(key, other, value, filters, traits);
    }
}
