package io.scrimplb.membership;

import io.scrimplb.io.Json;
import io.scrimplb.io.UntrustedText;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The problems that a member reports to the load balancers. The constructor sanitizes and truncates all text.
 *
 * @param problems all problems on the member's machine
 * @param targets the paths of the served directories and Unix sockets, keyed by local port
 * @param engineOutage whether the container engine is unresponsive, so that some containers may be unknown
 */
public record MemberProblems(List<Entry> problems, Map<Integer, String> targets, boolean engineOutage) {
    public static final int MAX_PROBLEMS = 20;
    public static final int MAX_TARGETS = 32;
    public static final int MAX_ARGUMENTS = 8;

    /** Maximum total length of one problem's arguments, counting both names and values. */
    public static final int MAX_ARGUMENT_CHARS = 1000;

    /** Maximum length of a problem code or an argument name. */
    private static final int MAX_CODE_CHARS = 40;

    /** Maximum length of an object kind, object name, endpoint name or path in a report. */
    public static final int MAX_NAME_CHARS = 200;

    public static final MemberProblems NONE = new MemberProblems(List.of(), Map.of(), false);

    /**
     * One reported problem. It has no message text, because the receiver renders the message from the problem code.
     *
     * @param kind the type of the affected object, such as {@code application}
     * @param name the name of the affected object; may be empty
     * @param endpoint if the problem is that an endpoint is not listening, that endpoint's name; otherwise empty
     * @param error whether the problem causes failed requests or a security exposure
     */
    public record Entry(
            String code,
            String kind,
            String name,
            String endpoint,
            boolean error,
            @Json.SkipInvalid Map<String, String> arguments) {
        public Entry {
            code = abridged(code, MAX_CODE_CHARS);
            kind = abridged(kind, MAX_NAME_CHARS);
            name = abridged(name, MAX_NAME_CHARS);
            endpoint = abridged(endpoint, MAX_NAME_CHARS);
            arguments = limited(arguments);
        }

        /**
         * Truncates the arguments so that they fit into {@code MAX_ARGUMENT_CHARS} together. The space is divided
         * evenly, and any space that short values do not need goes to the longer values.
         */
        private static Map<String, String> limited(Map<String, String> arguments) {
            List<Map.Entry<String, String>> shortestFirst = arguments.entrySet().stream()
                    .limit(MAX_ARGUMENTS)
                    .sorted(Comparator.comparingInt(
                            argument -> argument.getValue().length()))
                    .toList();
            Map<String, String> kept = new HashMap<>();
            int room = MAX_ARGUMENT_CHARS;
            int remaining = shortestFirst.size();
            for (Map.Entry<String, String> argument : shortestFirst) {
                String parameter = abridged(argument.getKey(), MAX_CODE_CHARS);
                String value = abridged(argument.getValue(), room / remaining-- - parameter.length());
                room -= parameter.length() + value.length();
                kept.put(parameter, value);
            }
            return Map.copyOf(kept);
        }
    }

    public MemberProblems {
        problems = problems.stream().limit(MAX_PROBLEMS).toList();
        targets = new TreeMap<>(targets)
                .entrySet().stream()
                        .limit(MAX_TARGETS)
                        .collect(Collectors.toUnmodifiableMap(
                                Map.Entry::getKey, argument -> abridged(argument.getValue(), MAX_NAME_CHARS)));
    }

    /**
     * Replaces unprintable characters and shortens the text to the given length. Characters are removed from the
     * middle, because an error message usually ends with its reason.
     */
    private static String abridged(String text, int chars) {
        String cut = text.length() > chars
                ? text.substring(0, chars / 2) + "…" + text.substring(text.length() - chars / 2 + 1)
                : text;
        return UntrustedText.printable(
                cut, c -> c <= '~' || c == '…' || (Character.isBmpCodePoint(c) && Character.isLetter(c)));
    }
}
