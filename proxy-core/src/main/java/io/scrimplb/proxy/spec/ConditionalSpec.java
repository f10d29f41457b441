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
 * <li>If servers could interpret a path in several ways and only some of them match, the request gets a 400.
 * <li>The conditions are also tested against the {@linkplain RewriteSpec rewritten} path and the served {@linkplain
 * LocalContent file}.
 * </ul>
 *
 * <p>Browsers send CORS preflights without credentials, so the OPTIONS method can be exempted from access control. To
 * keep the exemption from exposing protected content, such a request is forwarded without its query, and the client
 * receives only the status and CORS headers.
 *
 * @param unless the exemptions. The filter is skipped if any of them matches
 * @param filter the filter, which must not itself be conditional
 */
public record ConditionalSpec(Condition when, List<Condition> unless, FilterSpec filter) implements FilterSpec {
    public ConditionalSpec {
        unless = List.copyOf(unless);
    }

    /**
     * Returns {@code ACCESS} if the wrapped filter overwrites request headers, and otherwise that filter's own level.
     * The application may trust the overwritten headers, so a client that evaded the filter's condition could pass off
     * its own values as genuine.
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
