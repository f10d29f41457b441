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

/** The filters of an application that has no endpoint at the moment. */
final class ApplicationFilters {
    private static final RespondSpec GONE =
            new RespondSpec(503, "", RespondSpec.PLAIN_TEXT, "the application has no backend at the moment\n");

    private ApplicationFilters() {}

    /**
     * Returns the filters for an application that has no endpoints left. It keeps its last filters, and also gets any
     * protection that the operator has configured in the meantime.
     *
     * <p>If the departed backend defined a {@code respond} filter, that filter now answers with 503. The old content is
     * thus no longer served, but blocked paths stay blocked.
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
            // This filter goes first, so that it removes only headers that the client sent, not those that filters set.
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
