package io.scrimplb.app.model.problem;

import io.scrimplb.app.model.problem.Problem.Severity;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A kind of {@link Problem}. Each module declares its codes in an enum, called its catalogue. The reference page {@code
 * problems.md} is generated from these enums. The name of a constant is part of the API.
 */
public interface ProblemCode {

    /**
     * The default severity and the message templates for one kind of problem.
     *
     * <p>In a template, <code>{name}</code> is the affected object and <code>{machine}</code> is the affected machine.
     * Other placeholders are filled from the {@linkplain #arg arguments} with their names. Write a command in single
     * quotes: values there, and after a flag, are {@linkplain QuotedText#forShell quoted for a shell}.
     *
     * @param kind the type of the affected object, such as "application"
     * @param summary a headline without a final period
     * @param message the problem and its consequences, in full sentences. If empty, the messages of the underlying
     *     problems are shown
     * @param hint what to do, in full sentences; may be empty
     * @param condition the object's state, such as {@link Problem#DOWN}, or empty. Reports with the same object and
     *     state count as one problem, even if their text differs
     */
    record Definition(Severity severity, String kind, String summary, String message, String hint, String condition) {

        public Definition withCondition(String newCondition) {
            return new Definition(severity, kind, summary, message, hint, newCondition);
        }

        /** Returns whether the summary names the machine that has the problem. */
        public boolean isAboutMachine() {
            return summary.contains('{' + Problem.MACHINE + '}');
        }

        /** Returns the names of the placeholders that need an argument. */
        public List<String> parameters() {
            List<String> names = new ArrayList<>();
            String text = summary + message + hint;
            for (int open = Problem.nextPlaceholder(text, 0);
                    open >= 0;
                    open = Problem.nextPlaceholder(text, open + 1)) {
                String name = text.substring(open + 1, text.indexOf('}', open));
                if (!name.equals(Problem.NAME) && !name.equals(Problem.MACHINE) && !names.contains(name)) {
                    names.add(name);
                }
            }
            return names;
        }
    }

    /**
     * The code of a problem received from another process.
     *
     * <p>The sender may run a different Scrimp version, so its text templates may be unknown here. The summary, message
     * and hint therefore arrive as finished text and are displayed unchanged.
     */
    record Received(String name, Definition definition) implements ProblemCode {

        public Received(String id, Severity severity, String kind, String condition) {
            this(id, new Definition(severity, kind, "{summary}", "{message}", "{hint}", condition));
        }
    }

    /** A part of the program that defines its own problem codes. */
    interface Catalogue {
        /** Returns this catalogue's codes. Called lazily, to avoid loading them at startup. */
        default List<ProblemCode> problemCodes() {
            return List.of();
        }
    }

    /** The text that replaces the placeholder with this name. */
    record Argument(String name, String value) {}

    static Argument arg(String name, Object value) {
        return new Argument(name, String.valueOf(value));
    }

    static Definition error(String kind, String summary, String message, String hint) {
        return new Definition(Severity.ERROR, kind, summary, message, hint, "");
    }

    static Definition warning(String kind, String summary, String message, String hint) {
        return new Definition(Severity.WARNING, kind, summary, message, hint, "");
    }

    /** Defines the result of an inconclusive check. */
    static Definition unknown(String kind, String message, String hint) {
        return new Definition(Severity.UNKNOWN, kind, "", message, hint, "");
    }

    /** Defines the result of a check that passed. */
    static Definition passed(String kind, String message) {
        return new Definition(Severity.OK, kind, "", message, "", "");
    }

    String name();

    Definition definition();

    /** Returns the stable identifier in kebab case, such as {@code application-down}. */
    default String id() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** Creates a problem about an object that needs no name, such as the machine's only configuration file. */
    default Problem of(Argument... arguments) {
        return about("", arguments);
    }

    /**
     * Creates a problem about the named subject. The problem has no timestamp yet; the {@code Problems} class records
     * when it is first seen.
     *
     * @throws IllegalArgumentException unless there is exactly one argument for each parameter
     */
    default Problem about(String subjectName, Argument... arguments) {
        Definition definition = definition();
        Map<String, String> values =
                Arrays.stream(arguments).collect(Collectors.toMap(Argument::name, Argument::value));
        if (!values.keySet().equals(Set.copyOf(definition.parameters()))) {
            throw new IllegalArgumentException(id() + " takes the arguments " + definition.parameters());
        }
        Subject subject = new Subject(definition.kind(), subjectName);
        return new Problem(
                this,
                definition.severity(),
                subject,
                values,
                Problem.UNDATED,
                List.of(),
                "",
                "",
                "",
                ValueOrigin.DEFAULT);
    }
}
