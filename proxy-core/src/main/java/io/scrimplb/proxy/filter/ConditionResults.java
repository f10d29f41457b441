package io.scrimplb.proxy.filter;

import java.util.IdentityHashMap;
import java.util.Map;

/**
 * Remembers the results that do not depend on the destination, while one request is checked against several possible
 * destinations. Without it, an endpoint could make the proxy scan the whole request again for each path that it names.
 *
 * <p>An instance is not counted in the memory budget, so it must not be kept while the request waits.
 */
public final class ConditionResults {
    private final FilteredRequest request;
    private final Map<ConditionMatcher, Boolean> matches = new IdentityHashMap<>(2);
    private final Map<ConditionalFilter, Boolean> applied = new IdentityHashMap<>(2);

    public ConditionResults(FilteredRequest request) {
        this.request = request;
    }

    public FilteredRequest request() {
        return request;
    }

    /** Returns whether the request meets the parts of a condition that do not concern its path. */
    boolean matchesApartFromPath(ConditionMatcher condition) {
        Boolean result = matches.get(condition);
        if (result == null) {
            result = condition.mismatch(request.head(), request.clientChain(), request.trusted()) == null;
            matches.put(condition, result);
        }
        return result;
    }

    /** Returns whether a filter applies to the request as the client sent it. */
    boolean isApplied(ConditionalFilter filter) {
        Boolean result = applied.get(filter);
        if (result == null) {
            result = filter.isAppliedTo(request);
            applied.put(filter, result);
        }
        return result;
    }
}
