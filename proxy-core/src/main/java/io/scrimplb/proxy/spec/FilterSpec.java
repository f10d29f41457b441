package io.scrimplb.proxy.spec;

import java.util.List;
import java.util.function.UnaryOperator;

/**
 * What a route does with requests and responses besides forwarding them: a record of this package, or any {@code RequestFilter} or {@code
 * Responder}. Other implementations are not valid. A filter keeps its state over a swap if its spec stays equal.
 */
public interface FilterSpec {
    /** The kind of protection that a filter gives its application. */
    enum Protection {
        NONE,
        /** It limits what clients may send. */
        LIMIT,
        /** It decides who may use the application, which must get no request without it. */
        ACCESS
    }

    default Protection protection() {
        return Protection.NONE;
    }

    /** Whether an application may rely on it, because it has a {@link #protection} or {@linkplain #replacedHeaders replaces headers}. */
    default boolean protects() {
        return protection() != Protection.NONE || !replacedHeaders().isEmpty();
    }

    /** Whether it also works for connections whose bytes are not read, as with raw TCP. */
    default boolean judgesConnections() {
        return false;
    }

    /** The filter without its {@linkplain ConditionalSpec conditions}. */
    default FilterSpec unconditional() {
        return this;
    }

    /** Replaces the {@link #unconditional} filter, and keeps the conditions. */
    default FilterSpec map(UnaryOperator<FilterSpec> change) {
        return change.apply(this);
    }

    /** Names of the request headers that it sets or removes, so that the application may trust them. */
    default List<String> replacedHeaders() {
        return List.of();
    }
}
