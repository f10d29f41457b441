package io.scrimplb.io;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.exc.InputCoercionException;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.exc.InvalidNullException;
import com.fasterxml.jackson.databind.exc.InvalidTypeIdException;
import com.fasterxml.jackson.databind.exc.MismatchedInputException;
import com.fasterxml.jackson.databind.exc.UnrecognizedPropertyException;
import com.fasterxml.jackson.databind.exc.ValueInstantiationException;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Translates the errors of Jackson into one-line messages for end users. */
public final class JsonErrorText {
    /** Matches Jackson's complaint about an unexpected character, and captures that character. */
    private static final String CHARACTER = "Unexpected character \\('(.)' \\(.*?\\)\\)";

    private static final String BRACKET = ".*line: (\\d+), column: (\\d+)]\\).*";

    private static final List<Translation> TRANSLATIONS = List.of(
            new Translation("Unexpected character \\('}'.*start field name", "remove the comma before '}'"),
            new Translation(CHARACTER + ".*start field name", "expected a key in double quotes, but found '$1'"),
            new Translation(CHARACTER + ".*expecting comma.*", "expected a comma before '$1'"),
            new Translation(CHARACTER + ".*expecting a colon.*", "expected a colon before '$1'"),
            new Translation(CHARACTER + ": expected a valid value.*", "expected a value, but found '$1'"),
            new Translation(CHARACTER + ": maybe a .*comment.*", "comments are not allowed here"),
            new Translation(CHARACTER + " in numeric value.*", "unexpected '$1' in a number"),
            new Translation("Unexpected end-of-input.*start marker" + BRACKET, "nothing closes the bracket at $1:$2"),
            new Translation("Unexpected end-of-input.*(quote|field name).*", "a string has no closing quote"),
            new Translation("Unexpected end-of-input.*", "the text ends too early"),
            new Translation(
                    "Unexpected close marker '(.)': expected '(.)'" + BRACKET,
                    "expected '$2' to close the bracket at $3:$4, but found '$1'"),
            new Translation("Unexpected close marker '(.)'.*", "there is no opening bracket for '$1'"),
            // Do not quote the offending word, because it may be a secret.
            new Translation("Unrecognized token.*", "found an unquoted word; put strings in double quotes"),
            new Translation("Non-standard token '(.*?)'.*", "'$1' is not a valid number"),
            new Translation(
                    "Illegal unquoted character.*", "a string contains a line break or another control character"),
            new Translation(
                    "Unrecognized character escape.*",
                    "a string has an invalid escape; write \\\\\\\\ for a backslash"),
            new Translation("Invalid numeric value: Leading zeroes.*", "a number must not start with 0"),
            new Translation(
                    "Token count.*allowed \\((\\d+).*",
                    "too many keys, values and brackets; shorten the lists to stay within $1"),
            new Translation("Number value length.*", "a number is too long"));

    /**
     * Matches references to Jackson's options in an error message, such as {@code , from
     * `StreamReadConstraints.getMaxNumberLength()`}. They are removed before the message is shown to users.
     */
    private static final Pattern OPTION = Pattern.compile("(,? from|:? enable) `[^`]*`( to allow)?");

    private JsonErrorText() {}

    /**
     * A search-and-replace rule for the parser's error messages. The replacement may refer to capture groups. Positions
     * in messages have the form {@code line:column}.
     */
    private record Translation(Pattern pattern, String replacement) {
        Translation(String regex, String replacement) {
            this(Pattern.compile(regex), replacement);
        }
    }

    /**
     * Returns the message without the line and column, which are available from {@link
     * JsonProcessingException#getLocation()}.
     */
    public static String text(JsonProcessingException fault) {
        @Nullable String message = fault.getOriginalMessage();
        String line = message == null ? "" : message.lines().findFirst().orElse("");
        for (Translation translation : TRANSLATIONS) {
            Matcher matcher = translation.pattern().matcher(line);
            if (matcher.matches()) {
                return matcher.replaceFirst(translation.replacement());
            }
        }
        String plain = OPTION.matcher(line).replaceAll("").strip();
        return plain.isEmpty() ? "unreadable" : plain;
    }

    /** Returns whether a text has more tokens than {@link JsonLimits} allows. Its syntax may well be correct. */
    public static boolean isTooLarge(JsonProcessingException fault) {
        return String.valueOf(fault.getOriginalMessage()).startsWith("Token count");
    }

    /** Describes why a value does not fit its type, as in {@code entries[2].name: must be a string}. */
    static String mismatch(IOException fault) {
        if (fault instanceof UnrecognizedPropertyException unknown) {
            String name = unknown.getPropertyName();
            return "has an unknown field" + (name.matches("[\\w-]{1,40}") ? " '" + name + "'" : "") + "; use only "
                    + unknown.getKnownPropertyIds().stream()
                            .map(Object::toString)
                            .sorted()
                            .collect(Collectors.joining(", "));
        }
        StringBuilder path = new StringBuilder();
        if (fault instanceof JsonMappingException mapping) {
            mapping.getPath().forEach(step -> path.append(step(step)));
        }
        if (fault instanceof InvalidTypeIdException) {
            path.append(".type");
        }
        return (path.isEmpty() ? "" : path.toString().replaceFirst("^\\.", "") + ": ") + reason(fault);
    }

    private static String step(JsonMappingException.Reference step) {
        // The key of a map is untrusted text, so the entry is identified by its position.
        if (step.getFrom() instanceof Map<?, ?> readSoFar) {
            return "[" + readSoFar.size() + "]";
        }
        return step.getFieldName() == null ? "[" + step.getIndex() + "]" : "." + step.getFieldName();
    }

    private static String reason(Throwable fault) {
        if (fault instanceof InvalidNullException) {
            return "is missing";
        } else if (fault instanceof InvalidTypeIdException) {
            return "is missing or not known";
        } else if (fault instanceof MismatchedInputException mismatch && mismatch.getTargetType() != null) {
            return expectation(mismatch.getTargetType());
        } else if (fault instanceof InputCoercionException) {
            return expectation(long.class);
        } else if (fault instanceof ValueInstantiationException
                && fault.getCause() instanceof IllegalArgumentException refusal) {
            return Objects.requireNonNullElse(refusal.getMessage(), "is not valid");
        }
        return fault.getCause() == null ? "is not valid" : reason(fault.getCause());
    }

    private static String expectation(Class<?> type) {
        if (type.isEnum()) {
            return "is not a known value";
        } else if (type.isRecord() || type == ObjectNode.class || Map.class.isAssignableFrom(type)) {
            return "must be an object";
        } else if (Collection.class.isAssignableFrom(type)) {
            return "must be a list";
        }
        return switch (type.getSimpleName()) {
            case "String" -> "must be a string";
            case "boolean", "Boolean" -> "must be true or false";
            case "int", "Integer", "long", "Long" -> "must be a whole number in range";
            case "Double", "Number" -> "must be a number";
            default -> "is not valid";
        };
    }
}
