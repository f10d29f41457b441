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

/** Works out which filters to run for an application while it has no backend to supply them. */
final class ApplicationFilters {
    private static final RespondSpec GONE =
            new RespondSpec(503, "", RespondSpec.PLAIN_TEXT, "the application has no backend at the moment\n");

    private ApplicationFilters() {}

    /**
     * Returns the filters for an application whose backends have all left. The application keeps its last filters, and
     * gains any protective filters that the operator has configured since.
     *
     * <p>A {@code respond} filter that came from a backend is changed to answer 503, so that its old content is no
     * longer served. It is not simply removed, because it may be there to block a path.
     *
     * @param last the filters with which the application was last served
     * @param ofOperator the filters that the operator now configures for the application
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
            // The operator's filters overwrite or remove these headers, but the application's old filters do not. Strip
            // them so that clients cannot forge them. This must run first, or it would also strip values that other
            // filters set.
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
