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
     * Returns the filters that keep an application protected after its last backend has left.
     *
     * <p>The backend's fixed responses ({@code respond}) are replaced with a 503. This way, blocked paths stay blocked
     * and no outdated content is served.
     *
     * @param last the application's previous filters
     * @param ofOperator the operator's current filters for the application. The protective ones are added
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
            // The operator's filters control these headers, so strip any values sent by clients. Do this before other
            // filters set their own values.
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
