package io.scrimplb.proxy.spec;

import java.util.List;
import java.util.function.UnaryOperator;

/**
 * The configuration of a filter, which acts on a request before it reaches the application. An implementation must be a
 * record from this package, a {@code RequestFilter} or a {@code Responder}. When the proxy is reconfigured, a filter
 * whose spec is unchanged keeps its state.
 */
public interface FilterSpec {
    /** The kind of protection that a filter gives its application. */
    enum Protection {
        NONE,
        /** The filter limits what clients may send. */
        LIMIT,
        /** The filter controls access, so no request may reach the application without passing it. */
        ACCESS
    }

    default Protection protection() {
        return Protection.NONE;
    }

    /**
     * Returns whether an application's security may depend on this filter, because it provides {@link #protection} or
     * {@linkplain #replacedHeaders replaces headers}.
     */
    default boolean protects() {
        return protection() != Protection.NONE || !replacedHeaders().isEmpty();
    }

    /** Returns whether the filter also works on connections that are relayed without being parsed, such as raw TCP. */
    default boolean appliesToConnections() {
        return false;
    }

    /**
     * Returns the wrapped filter if this is a {@linkplain ConditionalSpec conditional filter}, and otherwise this
     * filter itself.
     */
    default FilterSpec unconditional() {
        return this;
    }

    /**
     * Returns the result of applying {@code change} to this filter. For a conditional filter, {@code change} is applied
     * to the wrapped filter, and the conditions are kept.
     */
    default FilterSpec map(UnaryOperator<FilterSpec> change) {
        return change.apply(this);
    }

    /**
     * Returns the names of the request headers that this filter sets or removes, and that the application may therefore
     * trust.
     */
    default List<String> replacedHeaders() {
        return List.of();
    }
}
