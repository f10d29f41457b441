package io.scrimplb.proxy.spec;

import java.util.List;
import java.util.function.UnaryOperator;

/**
 * Applies a filter only to matching requests.
 *
 * <p>For a {@linkplain #protection protective} filter, extra rules prevent bypasses:
 *
 * <ul>
 * <li>The "when" condition ignores case and a trailing slash. The "unless" conditions match strictly.
 * <li>An ambiguous path gets a 400 if only some of its interpretations match.
 * <li>The conditions are also tested against the {@linkplain RewriteSpec rewritten} path and the served {@linkplain
 * LocalContent file}.
 * </ul>
 *
 * <p>To allow CORS preflights, the OPTIONS method can be exempted from access control. Such a request is forwarded
 * without its query, and the client receives only the status and CORS headers.
 *
 * @param unless the exemptions. The filter is skipped if any of them matches
 * @param filter the filter, which must not itself be conditional
 */
public record ConditionalSpec(Condition when, List<Condition> unless, FilterSpec filter) implements FilterSpec {
    public ConditionalSpec {
        unless = List.copyOf(unless);
    }

    /**
     * Returns the wrapped filter's protection level, raised to {@code ACCESS} if the filter overwrites request headers.
     * Such a filter is security-critical, because a client that evaded it could forge headers that the application
     * trusts.
     */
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
