package io.scrimplb.proxy.spec;

import java.util.List;
import java.util.function.UnaryOperator;

/**
 * Applies a filter only to matching requests.
 *
 * <p>If the filter {@linkplain #protection protects the application}, these rules keep clients from bypassing it:
 *
 * <ul>
 * <li>{@code when} ignores case and a trailing slash, whereas {@code unless} matches strictly.
 * <li>An ambiguous path is rejected with 400 if only some of its interpretations match.
 * <li>The filter also applies if the conditions match the path produced by a {@link RewriteSpec}, or the {@linkplain
 * LocalContent file} that is served.
 * </ul>
 *
 * <p>{@code unless} may exempt the OPTIONS method from access control to allow CORS preflights. If a request passes for
 * that reason alone, its query is removed, and the client receives only the status and CORS headers.
 *
 * @param unless the filter is skipped if any of these conditions matches
 * @param filter the filter, which must not itself be conditional
 */
public record ConditionalSpec(Condition when, List<Condition> unless, FilterSpec filter) implements FilterSpec {
    public ConditionalSpec {
        unless = List.copyOf(unless);
    }

    /**
     * Treats a conditional filter that replaces request headers as access control. Any other filter keeps its own level
     * of protection.
     *
     * <p>An application may trust a header because the proxy overwrites it. A client that evaded the conditions could
     * forge that header, so the conditions must be matched as strictly as those of an access rule.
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
