package io.scrimplb.proxy.spec;

import java.util.List;
import java.util.function.UnaryOperator;

/**
 * A filter for some requests. Doubts count in favour of protection: if the filter {@linkplain #protection protects}, {@code when} ignores case
 * and a slash at the end. {@code unless} never does. A path that programs read in different ways gets 400 if that would decide.
 *
 * <p>A filter that protects also applies if the conditions select the path after a {@link RewriteSpec}, or the {@linkplain LocalContent
 * file} that answers. An OPTIONS request that {@code unless} exempts from access control only by its method is forwarded without its query,
 * and its client gets only the status and the CORS headers of the response.
 *
 * @param unless the filter is skipped if any of these fits
 * @param filter must not be conditional itself
 */
public record ConditionalSpec(Condition when, List<Condition> unless, FilterSpec filter) implements FilterSpec {
    public ConditionalSpec {
        unless = List.copyOf(unless);
    }

    /** Headers that it replaces only sometimes cannot be trusted, so the filter as a whole is the protection. */
    @Override
    public Protection protection() {
        return filter.replacedHeaders().isEmpty() ? filter.protection() : Protection.ACCESS;
    }

    @Override
    public FilterSpec unconditional() {
        return filter;
    }

    @Override
    public FilterSpec map(UnaryOperator<FilterSpec> change) {
        return new ConditionalSpec(when, unless, change.apply(filter));
    }

    @Override
    public boolean judgesConnections() {
        return filter.judgesConnections();
    }
}
