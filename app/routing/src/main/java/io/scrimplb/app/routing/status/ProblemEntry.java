package io.scrimplb.app.routing.status;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import io.scrimplb.app.core.process.Problem;
import java.time.Instant;
import java.util.List;

/**
 * A {@link Problem} as the API lists it.
 *
 * @param condition see {@link Problem#state}
 * @param loadBalancers the load balancers that report it; empty in the status of a single process
 */
public record ProblemEntry(
        String object,
        Problem.Severity severity,
        String summary,
        String message,
        Instant since,
        @JsonInclude(Include.NON_DEFAULT) String condition,
        @JsonInclude(Include.NON_DEFAULT) String endpoint,
        @JsonInclude(Include.NON_DEFAULT) List<String> loadBalancers) {
    public static ProblemEntry of(Problem problem) {
        return new ProblemEntry(
                problem.object(),
                problem.severity(),
                problem.summary(),
                problem.message(),
                problem.since(),
                problem.state(),
                problem.endpoint(),
                List.of());
    }

    /** Returns this problem as several load balancers report it, with the time at which the first of them noticed it. */
    public ProblemEntry withReporters(List<String> names, Instant earliest) {
        return new ProblemEntry(object, severity, summary, message, earliest, condition, endpoint, names);
    }

    public boolean isError() {
        return severity == Problem.Severity.ERROR;
    }

    public String sentence() {
        return Problem.sentence(summary, message);
    }
}
