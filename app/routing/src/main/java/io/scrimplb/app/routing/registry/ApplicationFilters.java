package io.scrimplb.app.routing.registry;

import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.HeaderEditSpec;
import io.scrimplb.proxy.spec.HeadersSpec;
import io.scrimplb.proxy.spec.RespondSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** Determines the filters for an application whose backends have all left. */
final class ApplicationFilters {
    private static final RespondSpec GONE =
            new RespondSpec(503, "", RespondSpec.PLAIN_TEXT, "the application has no backend at the moment\n");

    private ApplicationFilters() {}

    /**
     * Returns the filters to use after an application's last backend has left. The previous filters are kept, and any
     * protective filters that the operator has configured since are added.
     *
     * <p>A {@code respond} filter returns a fixed response. If the backend defined one, its content may now be stale,
     * so it is changed to return 503. It cannot simply be removed, because its purpose may be to block a path.
     *
     * @param last the application's previous filters
     * @param ofOperator the operator's current filters for the application
     */
    static List<FilterSpec> remembered(List<FilterSpec> last, List<FilterSpec> ofOperator) {
        List<FilterSpec> kept = new ArrayList<>(last);
        kept.replaceAll(filter -> filter.unconditional() instanceof RespondSpec && !ofOperator.contains(filter)
                ? filter.map(respond -> GONE)
                : filter);
        addProtection(kept, ofOperator);
        return kept;
    }

    private static void addProtection(List<FilterSpec> filters, List<FilterSpec> wanted) {
        Set<String> headers = replacedHeaders(wanted);
        headers.removeAll(replacedHeaders(filters));
        if (!headers.isEmpty()) {
            // The operator's filters overwrite or remove these headers, so values sent by clients must not get through.
            // Strip them first, so that values set by the other filters survive.
            filters.add(
                    0,
                    new HeadersSpec(new HeaderEditSpec(Map.of(), Map.of(), List.copyOf(headers)), HeaderEditSpec.NONE));
        }
        for (FilterSpec filter : wanted) {
            if (filter.protection() != FilterSpec.Protection.NONE && !filters.contains(filter)) {
                filters.add(filter);
            }
        }
    }

    /** Returns the names of the request headers that the filters replace or remove, in lower case. */
    private static Set<String> replacedHeaders(List<FilterSpec> filters) {
        Set<String> names = new TreeSet<>();
        for (FilterSpec filter : filters) {
            filter.replacedHeaders().forEach(name -> names.add(name.toLowerCase(Locale.ROOT)));
        }
        return names;
    }
}
