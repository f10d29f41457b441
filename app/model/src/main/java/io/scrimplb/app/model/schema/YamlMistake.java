package io.scrimplb.app.model.schema;

import java.io.StringReader;
import java.util.Comparator;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.error.Mark;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.reader.StreamReader;
import org.yaml.snakeyaml.scanner.Scanner;
import org.yaml.snakeyaml.scanner.ScannerImpl;
import org.yaml.snakeyaml.tokens.ScalarToken;

/**
 * A syntax error in YAML, at the place where the user has to correct it. The parser often notices a mistake only lines
 * later, because what lacks a space, a quote or a bracket continues in the next line.
 *
 * @param mark null if the parser gives no place
 * @param message never quotes the document, which may contain secrets
 */
record YamlMistake(@Nullable Mark mark, String message) {
    private static final String NO_QUOTE = "a string has no closing quote";
    private static final String MISPLACED_COLON = "mapping values are not allowed here";
    private static final String NO_COLON = "could not find expected ':'";

    /** Maps obscure messages of the parser to clearer replacements. */
    private static final Map<String, String> WORDINGS = Map.of(
            MISPLACED_COLON,
            "unexpected ':'; check the indentation, or put the value in quotes",
            "expected <block end>",
            "the indentation does not match the lines above",
            "found character '\\t(TAB)'",
            "unexpected tab; indent with spaces",
            "found character",
            "a value cannot start with this character; put the value in quotes");

    static YamlMistake of(MarkedYAMLException error, String text) {
        String context = Objects.toString(error.getContext());
        // The other lines of the parser's message quote the document.
        String problem = context.matches("while scanning an (alias|anchor)")
                ? "found character"
                : error.getProblem().lines().findFirst().orElse("unreadable");
        Mark noticed = error.getProblemMark();
        Mark start = error.getContextMark();
        if (noticed == null) {
            return new YamlMistake(null, reworded(problem));
        }
        Optional<ScalarToken> runaway = scalarRunningInto(noticed, text);
        if (runaway.isPresent() && !runaway.get().getPlain()) {
            return new YamlMistake(runaway.get().getStartMark(), NO_QUOTE);
        }
        if (runaway.isPresent()
                && problem.startsWith(MISPLACED_COLON)
                && isFirstInLine(runaway.get().getStartMark(), text)) {
            return ofKey(runaway.get().getStartMark(), text);
        }
        if (start != null && problem.startsWith(NO_COLON)) {
            return ofKey(start, text);
        }
        if (start != null && problem.startsWith("found unexpected end of stream")) {
            return new YamlMistake(start, NO_QUOTE);
        }
        if (start != null
                && context.matches("while parsing a flow (sequence|mapping)")
                && hasLeft(start, noticed, text)) {
            return new YamlMistake(
                    start, context.endsWith("sequence") ? "'[' has no closing ']'" : "'{' has no closing '}'");
        }
        return new YamlMistake(noticed, reworded(problem));
    }

    private static String reworded(String problem) {
        return WORDINGS.entrySet().stream()
                .filter(known -> problem.startsWith(known.getKey()))
                .max(Comparator.comparingInt(known -> known.getKey().length()))
                .map(Map.Entry::getValue)
                .orElse(problem.replace("<stream end>", "the end of the file"));
    }

    /** Describes a line that should begin with a key or an element of a list. */
    private static YamlMistake ofKey(Mark start, String text) {
        String line = lineOf(start, text).strip();
        if (line.matches("-[^ ].*")) {
            return new YamlMistake(start, "a space is missing after '-'");
        }
        return new YamlMistake(
                start,
                line.matches("(- +)?[^ :]+:[^ ].*") ? "a space is missing after ':'" : "expected ':' after a key");
    }

    /** Returns the scalar that begins in an earlier line, and ends in the line of the error without a proper end. */
    private static Optional<ScalarToken> scalarRunningInto(Mark noticed, String text) {
        Scanner tokens = new ScannerImpl(new StreamReader(new StringReader(text)), new LoaderOptions());
        try {
            while (tokens.checkToken() && tokens.peekToken().getStartMark().getLine() < noticed.getLine()) {
                if (tokens.getToken() instanceof ScalarToken scalar
                        && scalar.getEndMark().getLine() == noticed.getLine()
                        && (scalar.getPlain() || isQuoted(scalar))) {
                    return Optional.of(scalar);
                }
            }
        } catch (YAMLException theErrorItself) {
            return Optional.empty();
        }
        return Optional.empty();
    }

    private static boolean isQuoted(ScalarToken scalar) {
        return "'\"".indexOf(scalar.getStyle().getChar()) >= 0;
    }

    private static boolean isFirstInLine(Mark mark, String text) {
        return lineOf(mark, text).matches("[ -]{" + mark.getColumn() + "}.*");
    }

    /** Returns whether the error is in a later line that is not indented as a continuation would be. */
    private static boolean hasLeft(Mark start, Mark noticed, String text) {
        String line = lineOf(noticed, text);
        return noticed.getIndex() >= text.codePointCount(0, text.length())
                || (noticed.getLine() > start.getLine() && indentation(line) <= indentation(lineOf(start, text)));
    }

    private static int indentation(String line) {
        return line.length() - line.stripLeading().length();
    }

    private static String lineOf(Mark mark, String text) {
        return text.lines().skip(mark.getLine()).findFirst().orElse("");
    }
}
