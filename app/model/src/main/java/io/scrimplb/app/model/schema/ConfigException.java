package io.scrimplb.app.model.schema;

import io.scrimplb.app.model.problem.Problem;
import java.util.List;
import java.util.stream.Collectors;

/** The configuration is invalid. The message has one line for each problem. */
public final class ConfigException extends Exception {
    private static final long serialVersionUID = 1;

    private final transient List<Problem> problems;

    public ConfigException(List<Problem> problems) {
        super(problems.stream().map(Problem::toString).collect(Collectors.joining("\n")));
        this.problems = List.copyOf(problems);
    }

    /** Returns the problems. The list is never empty. */
    public List<Problem> problems() {
        return problems;
    }
}
