package io.scrimplb.app.routing.planner;

import io.scrimplb.app.model.application.Restriction;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * An access filter that applies to an application because another one has it.
 *
 * @param summary the filter in the operator's words
 * @param from the name of the other application
 */
public record InheritedFilter(Restriction.Kind kind, String summary, String from) {

    /** Says in one sentence, without a full stop, what an application inherits. */
    public static Optional<String> describe(String application, List<InheritedFilter> filters) {
        return filters.isEmpty()
                ? Optional.empty()
                : Optional.of(application + " inherits "
                        + filters.stream()
                                .map(filter -> filter.summary() + " from " + filter.from())
                                .collect(Collectors.joining(" and ")));
    }
}
