package io.scrimplb.app.platform.process;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.ProblemCode;
import io.scrimplb.app.model.problem.Subject;
import java.time.Instant;

/** Creates problems with arbitrary texts, for tests of code that only passes problems on. */
public final class TestProblems {
    private TestProblems() {}

    /** Returns an error if the subject is an application, and otherwise a warning. */
    public static Problem of(Subject subject, String message, Instant since) {
        var severity = subject.isApplication() ? Problem.Severity.ERROR : Problem.Severity.WARNING;
        String summary = subject.name().isEmpty() ? "{machine} has a problem" : "{name} needs attention";
        var definition = new ProblemCode.Definition(severity, subject.kind(), summary, "{message}", "", "");
        return new ProblemCode.Received("test", definition)
                .about(subject.name(), arg("message", message))
                .withSince(since);
    }

    public static Problem of(Subject subject, String message) {
        return of(subject, message, Instant.now());
    }

    public static Problem of(String kind, String message, Instant since) {
        return of(new Subject(kind, ""), message, since);
    }

    public static Problem of(String kind, String message) {
        return of(kind, message, Instant.now());
    }

    public static Problem inCondition(Subject subject, String condition, String summary, String message) {
        return new ProblemCode.Received("test", Problem.Severity.ERROR, subject.kind(), condition)
                .about(subject.name(), arg("summary", summary), arg("message", message), arg("hint", ""))
                .withSince(Instant.EPOCH);
    }
}
