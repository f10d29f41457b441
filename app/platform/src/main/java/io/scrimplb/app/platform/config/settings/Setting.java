package io.scrimplb.app.platform.config.settings;

import io.scrimplb.app.model.application.SettingsLayer;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.Values;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/**
 * Describes one application setting, such as {@code balance}. See {@link SettingsSchema} for the full list.
 *
 * @param key the key for the global default, in the configuration file
 * @param ownKey the key in an application's definition
 * @param converter turns the key's value into the value that a {@link SettingsLayer} holds
 * @param <T> the type of the key
 */
public record Setting<T>(Key<T> key, Key<T> ownKey, Function<T, ?> converter, Set<Trait> traits) {
    public enum Trait {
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
         * The key is valid only in an application's definition. Unlike most keys, it cannot also be used in the configuration file to set a default for all applications.
         */
        NO_DEFAULT,
        /**
         * The setting matters for security, so it must never be lost by accident. If its value is invalid, the
         * application is not served. Redefining the application keeps the setting unless it is explicitly removed.
         */
        PROTECTIVE
    }

    static <T> Setting<T> of(Key<T> key, Trait... traits) {
        return of(key, Function.identity(), traits);
    }

    static <T> Setting<T> of(Key<T> key, Function<T, ?> converter, Trait... traits) {
        return new Setting<>(key, key.inherited(), converter, Set.of(traits));
    }

    /** Returns a setting whose value in an application applies in addition to the default, instead of replacing it. */
    static <T> Setting<T> additive(Key<T> key, Set<Trait> traits) {
        return new Setting<>(key, key, Function.identity(), traits);
    }

    /** Returns a copy whose application-level key has a different type or description. */
    Setting<T> withOwnKey(Key<T> other) {
        return new Setting<>(key, other, converter, traits);
    }

    /** Returns the converted value, or else the default, of whichever of the two keys {@code values} were read with. */
    Optional<Object> valueIn(Values values) {
        return values.find(key).or(() -> values.find(ownKey)).map(converter);
    }
}
