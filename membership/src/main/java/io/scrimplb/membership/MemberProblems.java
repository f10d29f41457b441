package io.scrimplb.membership;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * What a member tells the load balancers about its own machine. It holds only printable text within the limits, whoever made it.
 *
 * @param problems the complete list
 * @param targets the directories and sockets that the member serves itself, by their ports
 * @param engineOutage whether the member's container engine does not answer, so that some of its containers may be unknown
 */
public record MemberProblems(List<Entry> problems, Map<Integer, String> targets, boolean engineOutage) {
    public static final int MAX_PROBLEMS = 20;
    public static final int MAX_TARGETS = 32;
    public static final int MAX_MESSAGE_CHARS = 600;

    /** For all other texts. */
    public static final int MAX_NAME_CHARS = 200;

    public static final MemberProblems NONE = new MemberProblems(List.of(), Map.of(), false);

    /**
     * One problem.
     *
     * @param kind of what has it, such as {@code application}
     * @param name of what has it; may be empty
     * @param endpoint as {@link Application#endpointName}, if nothing listens there; else empty
     * @param error whether clients get errors or something is exposed
     */
    public record Entry(String kind, String name, String endpoint, boolean error, String message) {
        public Entry {
            kind = printable(kind, MAX_NAME_CHARS);
            name = printable(name, MAX_NAME_CHARS);
            endpoint = printable(endpoint, MAX_NAME_CHARS);
            message = printable(message, MAX_MESSAGE_CHARS);
        }
    }

    public MemberProblems {
        problems = problems.stream().limit(MAX_PROBLEMS).toList();
        targets = new TreeMap<>(targets)
                .entrySet().stream()
                        .limit(MAX_TARGETS)
                        .collect(Collectors.toUnmodifiableMap(
                                Map.Entry::getKey, one -> printable(one.getValue(), MAX_NAME_CHARS)));
    }

    /** Cuts in the middle, because the cure is at the end. */
    private static String printable(String text, int chars) {
        String cut = text.length() > chars
                ? text.substring(0, chars / 2) + "…" + text.substring(text.length() - chars / 2 + 1)
                : text;
        StringBuilder safe = new StringBuilder(cut.length());
        cut.chars()
                .forEach(
                        c -> safe.append((c >= ' ' && c <= '~') || c == '…' || Character.isLetter(c) ? (char) c : '?'));
        return safe.toString();
    }

    /** Characters of all its texts. */
    public int chars() {
        return problems.stream()
                        .mapToInt(one ->
                                one.kind.length() + one.name.length() + one.endpoint.length() + one.message.length())
                        .sum()
                + targets.values().stream().mapToInt(String::length).sum();
    }
}
