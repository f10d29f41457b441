package io.scrimplb.app.model.problem;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Something that an operator has to fix. The API, the commands, the console and alerts all render this record. Create
 * one with {@link ProblemCode#about} or {@link ProblemCode#of}.
 *
 * @param arguments the values to insert into the problem code's text templates, keyed by parameter name
 * @param since when the problem was first seen, or {@link #UNDATED}
 * @param causes the problems that lead to this one. Their messages and hints are shown first
 * @param key distinguishes problems that have the same subject and condition; usually empty
 * @param endpoint the endpoint that is at fault, or empty
 * @param reporter if only one other member can observe the problem, that member's handle. Empty if this process
 *     observes the problem itself
 * @param origin where the faulty setting was written; {@link ValueOrigin#DEFAULT} for all other problems
 */
public record Problem(
        ProblemCode code,
        Severity severity,
        Subject subject,
        Map<String, String> arguments,
        Instant since,
        List<Problem> causes,
        String key,
        String endpoint,
        String reporter,
        ValueOrigin origin) {
    /** The condition of an application that cannot serve any requests. */
    public static final String DOWN = "down";

    /** Means that the operator is taking an application away, so that its lack of endpoints is no outage. */
    public static final String LEAVING = "leaving";

    /** Means that one of an application's endpoints is unavailable, but the application still works. */
    public static final String DEGRADED = "degraded";

    /** Means that an application's requests are failing even though its endpoints appear healthy. */
    public static final String FAILING = "failing";

    /** Means that an application accepts requests, but answers them too late or never. */
    public static final String SLOW = "slow";

    /** Means that an application is not running its intended version, after a rollback or failover. */
    public static final String VERSION = "version";

    /** Means that a machine is not responding or has left the cluster. */
    public static final String AWAY = "away";

    /** Means that a certificate or token has expired or is about to. */
    public static final String EXPIRY = "expiry";

    /** Means that a port has no proper certificate and is using the self-signed fallback. */
    public static final String SELF_SIGNED = "self-signed";

    /** Means that there are too many problems to list, so some have been left out. */
    public static final String FULL = "full";

    /**
     * Means that an application's paths are blocked with a 503, because the application is gone or its definition is
     * unreadable.
     */
    public static final String CLOSED = "closed";

    /** Means that a route has lost its protection. That is news, which is shown for a while and is never solved. */
    public static final String OPENED = "opened";

    /** The value of {@link #since} until the problem is added to {@code Problems}. */
    public static final Instant UNDATED = Instant.MIN;

    /** Sorts errors before warnings, and older problems first. */
    public static final Comparator<Problem> ORDER =
            Comparator.comparing(Problem::severity).thenComparing(Problem::since);

    // The text of a problem is a template with named placeholders. The following names have the same meaning in every
    // template.
    public static final String NAME = "name";
    public static final String MACHINE = "machine";

    /**
     * The placeholder for an application's name. Used when the problem's subject is not the application itself but, for
     * example, its container.
     */
    public static final String APPLICATION = "application";

    /** Matches the start of a template that ends within a command in single quotes, or after a flag. */
    private static final Pattern IN_COMMAND = Pattern.compile("(?:(?<![\\w}])'[a-z][\\w-]* [^']*|--[a-z-]+[ =])$");

    /** The most severe comes first. */
    public enum Severity {
        /** Clients get errors, or there is a security exposure. */
        ERROR,
        WARNING,
        /** A check of {@code scrimp doctor} was inconclusive. Only that command uses this severity. */
        UNKNOWN,
        /** A check of {@code scrimp doctor} passed. Only that command uses this severity. */
        OK;

        public String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    public Problem {
        arguments = Map.copyOf(arguments);
        causes = List.copyOf(causes);
    }

    public Problem withSeverity(Severity newSeverity) {
        return new Problem(code, newSeverity, subject, arguments, since, causes, key, endpoint, reporter, origin);
    }

    public Problem withSubject(Subject newSubject) {
        return new Problem(code, severity, newSubject, arguments, since, causes, key, endpoint, reporter, origin);
    }

    public Problem withSince(Instant firstSeen) {
        return new Problem(code, severity, subject, arguments, firstSeen, causes, key, endpoint, reporter, origin);
    }

    /** Returns a copy with a further cause, which is shown before the others. */
    public Problem withCause(Problem cause) {
        List<Problem> all = new ArrayList<>(causes);
        all.add(0, cause);
        return withCauses(all);
    }

    public Problem withCauses(List<Problem> newCauses) {
        return new Problem(code, severity, subject, arguments, since, newCauses, key, endpoint, reporter, origin);
    }

    public Problem withKey(String newKey) {
        return new Problem(code, severity, subject, arguments, since, causes, newKey, endpoint, reporter, origin);
    }

    /**
     * Returns a copy that gets its own alert instead of being grouped with similar problems.
     *
     * <p>The copy is identified by its message. The message must therefore not contain changing values such as counts,
     * or every change would raise a new alert.
     */
    public Problem withOwnAlert() {
        return withKey(Integer.toHexString(message().hashCode()));
    }

    public Problem withEndpoint(String address) {
        return new Problem(code, severity, subject, arguments, since, causes, key, address, reporter, origin);
    }

    Problem withOrigin(ValueOrigin newOrigin) {
        return new Problem(code, severity, subject, arguments, since, causes, key, endpoint, reporter, newOrigin);
    }

    public Problem withReporter(String handle) {
        return new Problem(code, severity, subject, arguments, since, causes, key, endpoint, handle, origin);
    }

    /**
     * Returns a copy in which the words "this machine" are replaced with the given name, including in the causes. A
     * name set earlier is not overwritten.
     */
    public Problem withMachine(String machine) {
        List<Problem> located = new ArrayList<>();
        for (Problem cause : causes) {
            located.add(cause.withMachine(machine));
        }
        return withArgument(MACHINE, arguments.getOrDefault(MACHINE, machine)).withCauses(located);
    }

    /** Returns a copy with each message argument transformed by the given function. The causes are transformed too. */
    public Problem withArguments(UnaryOperator<String> replacement) {
        Map<String, String> values = new HashMap<>(arguments);
        values.replaceAll((parameter, value) -> replacement.apply(value));
        List<Problem> replaced =
                causes.stream().map(cause -> cause.withArguments(replacement)).toList();
        return new Problem(code, severity, subject, values, since, replaced, key, endpoint, reporter, origin);
    }

    public Problem withArgument(String parameter, String value) {
        Map<String, String> values = new HashMap<>(arguments);
        values.put(parameter, value);
        return new Problem(code, severity, subject, values, since, causes, key, endpoint, reporter, origin);
    }

    /**
     * Returns whether the problem has this code. Codes are compared by id, so this also works for a problem received
     * from another process.
     */
    public boolean is(ProblemCode other) {
        return code.id().equals(other.id());
    }

    /** Returns the value of a parameter, or an empty string if the code has no such parameter. */
    public String argument(String parameter) {
        return arguments.getOrDefault(parameter, "");
    }

    public boolean isError() {
        return severity == Severity.ERROR;
    }

    /** Returns the subject, formatted for the admin API's {@code object} field. */
    public String object() {
        return subject.toString();
    }

    /**
     * Returns the condition of the affected object, such as {@link #DOWN} for an application that cannot serve
     * requests. Returns an empty string if the problem code defines no condition.
     */
    public String state() {
        return code.definition().condition();
    }

    /**
     * Returns a key that identifies this problem. The key is the same on every load balancer that sees the problem, and
     * does not change while the problem lasts.
     */
    public String identity() {
        boolean stable = !state().isEmpty() || !key.isEmpty();
        String place = stable && !subject.name().isEmpty() ? object() : object() + '\n' + summary();
        return place + '\n' + (stable ? state() + ' ' + key : message());
    }

    public String summary() {
        return render(code.definition().summary());
    }

    /** Returns what is wrong, beginning with the causes. */
    public String message() {
        Set<String> sentences = new LinkedHashSet<>();
        for (Problem cause : causes) {
            sentences.add(cause.message());
        }
        return join(sentences, code.definition().message());
    }

    /** Returns advice on fixing the problem, or an empty string. Advice for the underlying causes comes first. */
    public String hint() {
        Set<String> sentences = new LinkedHashSet<>();
        for (Problem cause : causes) {
            sentences.add(cause.hint());
        }
        return join(sentences, code.definition().hint());
    }

    /** Returns the message and the hint on one line, without the summary. */
    public String details() {
        return sentence("", message(), hint());
    }

    /** Returns the summary, the message and the hint on one line, for logs and alerts. */
    public String sentence() {
        return sentence(summary(), message(), hint());
    }

    /** Joins the texts of a problem on one line. Each of them may be empty. */
    public static String sentence(String summary, String message, String hint) {
        String separator = summary.isEmpty() || message.isEmpty() ? "" : ": ";
        return summary + separator + message + (hint.isEmpty() ? "" : " Hint: " + hint);
    }

    /** Lists the first {@code limit} values for a message, and says how many more there are. */
    public static String listed(List<?> values, int limit) {
        String first = values.stream().limit(limit).map(String::valueOf).collect(Collectors.joining(", "));
        return values.size() > limit ? first + " and " + (values.size() - limit) + " more" : first;
    }

    @Override
    public String toString() {
        return sentence();
    }

    private String join(Set<String> sentences, String template) {
        sentences.add(render(template));
        sentences.remove("");
        return String.join(" ", sentences);
    }

    /** Fills in a template in one pass, so that braces in an argument are never expanded. */
    private String render(String template) {
        StringBuilder text = new StringBuilder();
        int position = 0;
        for (int open = nextPlaceholder(template, 0); open >= 0; open = nextPlaceholder(template, position)) {
            int close = template.indexOf('}', open);
            String parameter = template.substring(open + 1, close);
            String fallback = parameter.equals(NAME) ? subject.name() : open == 0 ? "This machine" : "this machine";
            String value = arguments.getOrDefault(parameter, fallback);
            boolean inCommand = IN_COMMAND.matcher(template).region(0, open).find();
            text.append(template, position, open).append(inCommand ? QuotedText.forShell(value) : value);
            // Avoid doubled punctuation. If the argument ends with a period or similar, skip the template's own period.
            boolean ended = !text.isEmpty() && ".?!".indexOf(text.charAt(text.length() - 1)) >= 0;
            position = close + (ended && template.startsWith(".", close + 1) ? 2 : 1);
        }
        return text.append(template, position, template.length()).toString();
    }

    /** Returns the index of the next placeholder, or -1. Braces around several words, as in YAML, are ordinary text. */
    static int nextPlaceholder(String template, int from) {
        int open = template.indexOf('{', from);
        boolean isText = open >= 0 && template.lastIndexOf(' ', template.indexOf('}', open)) > open;
        return isText ? nextPlaceholder(template, open + 1) : open;
    }
}
