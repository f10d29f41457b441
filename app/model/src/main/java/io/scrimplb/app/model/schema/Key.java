package io.scrimplb.app.model.schema;

import java.util.List;
import java.util.Optional;

/**
 * A key of the configuration.
 *
 * @param type type of its value
 * @param defaultText default as a user would write it, lists separated by commas; empty if there is none
 * @param required whether its object is invalid without it
 * @param secret whether the value is masked wherever it is shown
 * @param protects whether null is an error, because a value that was left blank would open something
 * @param doc what the key does, in one sentence, for the reference page
 * @param aliases other names that are accepted
 * @param <T> the Java type that its value is converted to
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
    /** An optional key without a default. */
    public static <T> Key<T> of(String name, ValueType<T> type, String doc) {
        return new Key<>(name, type, Optional.empty(), false, false, false, doc, List.of());
    }

    public Key<T> defaultsTo(String text) {
        return new Key<>(name, type, Optional.of(text), required, secret, protects, doc, aliases);
    }

    /** The same key of an application, for which the load balancer's value is the default. */
    public Key<T> inherited() {
        return new Key<>(
                name,
                type,
                Optional.empty(),
                required,
                secret,
                protects,
                doc + " Default: " + name + " of the load balancer.",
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

    /** Whether this is the key's name or an alias. */
    public boolean matches(String written) {
        return name.equals(written) || aliases.contains(written);
    }
}
