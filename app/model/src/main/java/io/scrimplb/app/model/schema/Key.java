package io.scrimplb.app.model.schema;

import java.util.List;
import java.util.Optional;

/**
 * The definition of a configuration key.
 *
 * @param type the type of the value
 * @param defaultText the default as a user would write it, with commas between list elements; empty if there is no
 *     default
 * @param required whether the enclosing object must contain the key
 * @param secret whether the value is masked wherever it is shown
 * @param protects whether this is a security setting. A null value normally means "unset", but for a security setting
 *     it is an error, so that protection is not turned off by accident
 * @param doc a short description for the reference page
 * @param aliases alternative names for the key
 * @param <T> the Java type that the value is converted to
 */
public record Key<T>(
        String name,
        ValueType<T> type,
        Optional<String> defaultText,
        boolean required,
        boolean secret,
        boolean protects,
        String doc,
        List<String> aliases) {
    /** Creates an optional key without a default. */
    public static <T> Key<T> of(String name, ValueType<T> type, String doc) {
        boolean protects = type instanceof ValueType.ListType<?> list && list.defaultsToAll();
        return new Key<>(name, type, Optional.empty(), false, false, protects, doc, List.of());
    }

    public Key<T> defaultsTo(String text) {
        return new Key<>(name, type, Optional.of(text), required, secret, protects, doc, aliases);
    }

    /** Returns the per-application variant of this key, which defaults to the load balancer's value. */
    public Key<T> inherited() {
        return new Key<>(
                name,
                type,
                Optional.empty(),
                required,
                secret,
                protects,
                doc + " Default: the load balancer's '" + name + "' setting.",
                aliases);
    }

    public Key<T> mandatory() {
        return new Key<>(name, type, defaultText, true, secret, protects, doc, aliases);
    }

    public Key<T> optional() {
        return new Key<>(name, type, defaultText, false, secret, protects, doc, aliases);
    }

    public Key<T> masked() {
        return new Key<>(name, type, defaultText, required, true, true, doc, aliases);
    }

    public Key<T> protective() {
        return new Key<>(name, type, defaultText, required, secret, true, doc, aliases);
    }

    public Key<T> alias(String... others) {
        return new Key<>(name, type, defaultText, required, secret, protects, doc, List.of(others));
    }

    /** Returns whether the given name is this key's name or one of its aliases. */
    public boolean matches(String written) {
        return name.equals(written) || aliases.contains(written);
    }
}
