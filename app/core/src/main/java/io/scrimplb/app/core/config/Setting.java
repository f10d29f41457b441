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
 * One entry of the table in {@link SettingsSchema}.
 *
 * @param key as a key of {@code load-balancer-config}
 * @param ownKey as a key of an application
 * @param value the part of the settings that it decides, to find out in which keys two backends differ
 * @param filters empty unless it takes effect through filters
 */
record Setting(
        Key<?> key,
        Key<?> ownKey,
        Function<ApplicationSettings, Object> value,
        Optional<Filters> filters,
        Set<Trait> traits) {
    enum Trait {
        /** An application without requests cannot have it. */
        NEEDS_HTTP,
        /** An application with the protocol udp cannot have it. */
        NEEDS_CONNECTIONS,
        /** It stays at the load balancer next to the application, and is not announced to its parents. */
        NOT_FOR_PARENTS,
        /** Only an application can set it. The load balancer has a key of its own for the default. */
        NO_DEFAULT,
        /** The application is not served if it cannot be read, and it goes only if somebody removes it by name. */
        PROTECTIVE
    }

    /** The order of filters. Within a phase, that of the table counts. */
    enum Phase {
        /** Also sees requests that another filter refuses. */
        OBSERVE,
        PROCESS,
        /** Counts only requests that the others let pass. */
        LIMIT
    }

    /** @param recognizes whether a filter comes from this setting */
    record Filters(Phase phase, Predicate<FilterSpec> recognizes, Function<Values, List<FilterSpec>> reader) {}

    static Setting of(Key<?> key, Function<ApplicationSettings, Object> value, Trait... traits) {
        return new Setting(key, key.inherited(), value, Optional.empty(), Set.of(traits));
    }

    /**
     * A setting that adds filters to the routes of an application. It {@link Trait#NEEDS_HTTP}.
     *
     * @param toFilters called if the key has a value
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

    /** For a setting whose key in an application has another type or description. */
    Setting withOwnKey(Key<?> other) {
        return new Setting(key, other, value, filters, traits);
    }
}
