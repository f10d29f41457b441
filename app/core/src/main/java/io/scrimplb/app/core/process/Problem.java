package io.scrimplb.app.core.process;

import java.time.Instant;
import java.util.Comparator;
import java.util.Locale;

/**
 * A problem that a person has to fix.
 *
 * @param message what is wrong, what follows from it, and what to do; one line
 * @param since when it was first seen
 * @param summary a short sentence for a headline, without the cure; empty until {@link #on} for the usual one of its subject
 * @param condition stays the same while the message changes; its first word is for programs. Empty if the message identifies it
 * @param endpoint the one that is to blame; empty for none
 * @param reporter handle of the member without which nobody sees it; empty if this process sees it itself
 */
public record Problem(
        Subject subject,
        String message,
        Instant since,
        Severity severity,
        String summary,
        String condition,
        String endpoint,
        String reporter) {
    /** The condition of an application that serves nobody. */
    public static final String DOWN = "down";

    /** The condition of an application that works without one of its endpoints. */
    public static final String DEGRADED = "degraded";

    /** The condition of an application whose clients get errors although its endpoints seem fit. */
    public static final String FAILING = "failing";

    /** The condition of an application with a version that was rolled back or stands in. */
    public static final String VERSION = "version";

    /** The condition of a machine that does not answer or is gone. */
    public static final String AWAY = "away";

    /** The condition of a certificate or token that has expired, or will soon. */
    public static final String EXPIRY = "expiry";

    /** The condition of a port whose clients get the self-signed certificate, because there is no other. */
    public static final String SELF_SIGNED = "self-signed";

    /** The condition of a list that leaves problems out. */
    public static final String FULL = "full";

    /** The condition of an application whose paths answer 503, because it is gone or its definition cannot be read. */
    public static final String CLOSED = "closed";

    /** Errors first, then the oldest. */
    public static final Comparator<Problem> ORDER =
            Comparator.comparing(Problem::severity).thenComparing(Problem::since);

    public enum Severity {
        /** Clients get errors, or something is exposed. */
        ERROR,
        WARNING;

        public String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** With the usual severity and summary of its subject. */
    public Problem(Subject subject, String message, Instant since) {
        this(subject, message, since, ProblemKinds.severity(subject.kind()), "", "", "", "");
    }

    /** The same, seen now. {@link Problems} keeps the first time of a problem that lasts. */
    public Problem(Subject subject, String message) {
        this(subject, message, Instant.now());
    }

    /** A problem of something without a name, such as {@code dns}. */
    public Problem(String kind, String message, Instant since) {
        this(new Subject(kind, ""), message, since);
    }

    /** The same, seen now. */
    public Problem(String kind, String message) {
        this(kind, message, Instant.now());
    }

    public Problem error() {
        return as(Severity.ERROR);
    }

    public Problem warning() {
        return as(Severity.WARNING);
    }

    public Problem as(Severity other) {
        return new Problem(subject, message, since, other, summary, condition, endpoint, reporter);
    }

    /** With a condition and a summary of its own. */
    public Problem called(String otherCondition, String otherSummary) {
        return new Problem(subject, message, since, severity, otherSummary, otherCondition, endpoint, reporter);
    }

    /** For a problem whose message never changes: it gets an alert of its own, beside others of its subject. */
    public Problem apart() {
        return called("other " + Integer.toHexString(message.hashCode()), summary);
    }

    public Problem blaming(String address) {
        return new Problem(subject, message, since, severity, summary, condition, address, reporter);
    }

    public Problem reportedBy(String member) {
        return new Problem(subject, message, since, severity, summary, condition, endpoint, member);
    }

    public Problem saying(String otherMessage) {
        return new Problem(subject, otherMessage, since, severity, summary, condition, endpoint, reporter);
    }

    public Problem about(Subject other) {
        return new Problem(other, message, since, severity, summary, condition, endpoint, reporter);
    }

    Problem seenAt(Instant first) {
        return new Problem(subject, message, first, severity, summary, condition, endpoint, reporter);
    }

    /** With a summary, which names the machine that has found it if it concerns only that one. */
    public Problem on(String machine) {
        return summary.isEmpty() ? called(condition, ProblemKinds.summary(subject, severity, machine)) : this;
    }

    /** The subject as text, as the field {@code object} of the admin API has it. */
    public String object() {
        return subject.toString();
    }

    /** The first word of its condition, such as {@link #DOWN}. */
    public String state() {
        int blank = condition.indexOf(' ');
        return blank < 0 ? condition : condition.substring(0, blank);
    }

    /** The same on all load balancers that see it, and for as long as it lasts. */
    public String identity() {
        return object()
                + '\n'
                + (condition.isEmpty()
                        ? summary + '\n' + message
                        : subject.name().isEmpty() ? summary + '\n' + condition : condition);
    }

    /** The words in which status, doctor and alerts tell it. */
    public String sentence() {
        return sentence(summary, message);
    }

    public static String sentence(String summary, String message) {
        return summary.isEmpty() ? message : summary + ": " + message;
    }
}
