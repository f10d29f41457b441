package io.scrimplb.app.model.problem;

import static io.scrimplb.app.model.problem.ProblemCode.arg;
import static io.scrimplb.app.model.problem.ProblemCode.error;
import static io.scrimplb.app.model.problem.ProblemCode.warning;

/** The problems that are found while a configuration is read, and that {@code scrimp config validate} prints. */
public enum SettingProblem implements ProblemCode {
    VALUE_INVALID(error("setting", "{place}", "{error}", "")),

    /** A default replaces the faulty value, so that the rest of the definition remains in effect. */
    VALUE_IGNORED(warning("setting", "{place}", "{error}", ""));

    private final Definition definition;

    SettingProblem(Definition definition) {
        this.definition = definition;
    }

    @Override
    public Definition definition() {
        return definition;
    }

    /**
     * Creates a problem that is printed as {@code file:line:column path: message}.
     *
     * @param path the full name of the key, which becomes the name of the subject; empty if no key is concerned
     * @param message one line that says what is wrong and what to do
     */
    public Problem at(ValueOrigin origin, String path, String message) {
        String source = origin instanceof ValueOrigin.Default ? "" : origin.toString();
        String separator = source.isEmpty() || path.isEmpty() ? "" : " ";
        return about(path, arg("place", source + separator + path), arg("error", message))
                .withOrigin(origin);
    }
}
