package io.scrimplb.proxy.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.Arrays;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Repairs a response head that violates RFC 9112 but has only one possible meaning. Other proxies and browsers accept such heads too.
 * An ambiguous head stays invalid. Only used after the strict parser has refused a head.
 */
final class ResponseRepair {
    /**
     * Matches the control characters that are safe to replace with spaces. NUL and CR are excluded, because some
     * parsers treat them as the end of a value or line.
     */
    private static final Pattern CONTROL = Pattern.compile("[\\x01-\\x08\\x0b\\x0c\\x0e-\\x1f\\x7f]");

    /**
     * Matches the headers that determine where a message ends. Repairing such a header would be unsafe: another parser
     * might ignore the malformed line and find a different end of the message.
     */
    private static final Pattern FRAMING =
            Pattern.compile("(?i)^(?:Content-Length|Transfer-Encoding|Connection|Upgrade)([ \\t]*):.*");

    private static final Pattern SPACES_BEFORE_STATUS = Pattern.compile("^(HTTP/1\\.[01]) {2,}");
    private static final Pattern BLANKS_BEFORE_COLON = Pattern.compile("^([^\\s:]+)[ \\t]+:");

    /** The repeated group is possessive, because a greedy one would overflow the stack on a long value. */
    private static final Pattern LENGTHS =
            Pattern.compile("(?i)^(Content-Length):[ \\t]*([0-9]+(?:[ \\t]*,[ \\t]*[0-9]+)++)[ \\t]*$");

    private ResponseRepair() {}

    /**
     * Tries to repair a response head. The caller must parse the result again, because it may still be invalid.
     *
     * @param length the length of the head, including the final empty line
     * @return the repaired head, or null if its meaning is ambiguous
     */
    static byte @Nullable [] repair(byte[] head, int length) {
        String text = new String(head, 0, length, ISO_8859_1);
        StringBuilder out = new StringBuilder(length + 64);
        int number = 0;
        boolean framing = false;
        for (int at = 0; at < length; number++) {
            // RFC 9112, 2.2: an LF without CR also ends a line.
            int feed = text.indexOf('\n', at);
            int end = feed > at && text.charAt(feed - 1) == '\r' ? feed - 1 : feed;
            String line = text.substring(at, end);
            at = feed + 1;
            if (line.isEmpty() != (at == length) || line.indexOf('\r') >= 0 || line.indexOf('\0') >= 0) {
                return null;
            }
            Matcher control = CONTROL.matcher(line);
            boolean controls = control.find();
            line = controls ? control.replaceAll(" ") : line;
            if (!line.isEmpty() && isBlank(line.charAt(0))) {
                if (number < 2 || framing || !unfold(line, out)) {
                    return null;
                }
            } else {
                Matcher name = FRAMING.matcher(line);
                framing = name.matches();
                if (framing && (controls || !name.group(1).isEmpty())) {
                    return null;
                }
                out.append(number == 0 ? SPACES_BEFORE_STATUS.matcher(line).replaceFirst("$1 ") : field(line));
            }
            out.append("\r\n");
        }
        return out.toString().getBytes(ISO_8859_1);
    }

    /**
     * Repairs one header line. Removes whitespace before the colon (RFC 9112, 5.1), and collapses a repeated length
     * such as {@code Content-Length: 5, 5} to a single value (RFC 9110, 8.6).
     */
    private static String field(String line) {
        String field = BLANKS_BEFORE_COLON.matcher(line).replaceFirst("$1:");
        Matcher lengths = LENGTHS.matcher(field);
        if (!lengths.matches()) {
            return field;
        }
        String[] all = lengths.group(2).split("[ \\t]*,[ \\t]*");
        return Arrays.stream(all).distinct().count() == 1 ? lengths.group(1) + ": " + all[0] : field;
    }

    /**
     * Joins a continuation line, which starts with whitespace, to the previous header in {@code out} (RFC 9112, 5.2).
     *
     * @return false if the line is only whitespace. Such a line is ambiguous, because some programs take it for the end
     *     of the head
     */
    private static boolean unfold(String line, StringBuilder out) {
        int from = 0;
        while (from < line.length() && isBlank(line.charAt(from))) {
            from++;
        }
        int end = out.length() - "\r\n".length();
        while (isBlank(out.charAt(end - 1))) {
            end--;
        }
        out.setLength(end);
        out.append(' ').append(line, from, line.length());
        return from < line.length();
    }

    private static boolean isBlank(char c) {
        return c == ' ' || c == '\t';
    }
}
