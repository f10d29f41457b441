package io.scrimplb.proxy.spec;

import java.util.List;
import java.util.function.UnaryOperator;

/**
 * Applies a filter only to matching requests.
 *
 * <p>Clients must not be able to evade a {@linkplain #protection protective} filter, such as a password on {@code
 * /admin}. For such filters:
 *
 * <ul>
 * <li>{@code when} also matches variants like {@code /ADMIN/}, but {@code unless} does not.
 * <li>If only some applications read the path as {@code /admin}, the request gets a 400.
 * <li>The {@linkplain RewriteSpec rewritten} path and the path of the served {@linkplain LocalContent file} are checked
 * too.
 * </ul>
 *
 * <p>OPTIONS requests can be exempted, because browsers send CORS preflights without credentials. The proxy forwards
 * these without the query string. The client gets only the status and CORS headers, so no protected content can leak.
 *
 * @param unless the exemptions; any match skips the filter
 * @param filter the filter, which must not itself be conditional
 */
public record ConditionalSpec(Condition when, List<Condition> unless, FilterSpec filter) implements FilterSpec {
    public ConditionalSpec {
        unless = List.copyOf(unless);
    }

    /**
     * Treats a conditional filter as access control if it overwrites request headers. Suppose that it sets {@code
     * X-Role} on {@code /admin}. A client that evades the path check could then send its own {@code X-Role} to the
     * application.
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
    public boolean appliesToConnections() {
        return filter.appliesToConnections();
    }
}
