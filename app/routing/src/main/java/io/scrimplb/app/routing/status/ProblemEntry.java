package io.scrimplb.app.routing.status;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.ProblemCode;
import io.scrimplb.app.model.problem.Subject;
import java.time.Instant;
import java.util.List;
import java.util.Map;

/**
 * A {@link Problem} as the API lists it.
 *
 * @param headline the summary with the title of its application in place of the name; may be empty
 * @param message what is wrong, including the messages of the causes
 * @param hint what to do, including the hints of the causes
 * @param condition see {@link Problem#state}
 * @param loadBalancers the load balancers that report it; empty in the status of a single process
 */
public record ProblemEntry(
        String code,
        String object,
        Subject subject,
        Problem.Severity severity,
        String summary,
        @JsonInclude(Include.NON_DEFAULT) String headline,
        String message,
        String hint,
        @JsonInclude(Include.NON_DEFAULT) List<Cause> causes,
        Instant since,
        @JsonInclude(Include.NON_DEFAULT) String condition,
        @JsonInclude(Include.NON_DEFAULT) String endpoint,
        @JsonInclude(Include.NON_DEFAULT) List<String> loadBalancers) {
    /** An underlying cause of the listed problem. */
    public record Cause(String code, String message, String hint) {}

    public static ProblemEntry of(Problem problem) {
        return of(problem, Map.of());
    }

    /** @param titles see {@link Status#titles} */
    public static ProblemEntry of(Problem problem, Map<String, String> titles) {
        String title =
                problem.subject().isApplication() ? titles.get(problem.subject().name()) : null;
        return new ProblemEntry(
                problem.code().id(),
                problem.object(),
                problem.subject(),
                problem.severity(),
                problem.summary(),
                title == null ? "" : problem.withArgument(Problem.NAME, title).summary(),
                problem.message(),
                problem.hint(),
                problem.causes().stream()
                        .map(cause -> new Cause(cause.code().id(), cause.message(), cause.hint()))
                        .toList(),
                problem.since(),
                problem.state(),
                problem.endpoint(),
                List.of());
    }

    /**
     * Returns a copy that records who reported the problem.
     *
     * @param names the load balancers that reported the problem
     * @param earliest when the problem was first detected
     */
    public ProblemEntry withReporters(List<String> names, Instant earliest) {
        return new ProblemEntry(
                code, object, subject, severity, summary, headline, message, hint, causes, earliest, condition,
                endpoint, names);
    }

    public boolean isError() {
        return severity == Problem.Severity.ERROR;
    }

    /** Converts this entry to a problem. The summary, message and hint are copied unchanged. */
    public Problem toProblem() {
        return new ProblemCode.Received(code, severity, subject.kind(), condition)
                .about(subject.name(), arg("summary", summary), arg("message", message), arg("hint", hint))
                .withSince(since);
    }
}
