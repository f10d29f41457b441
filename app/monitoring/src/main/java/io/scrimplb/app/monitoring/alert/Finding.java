package io.scrimplb.app.monitoring.alert;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.scrimplb.app.core.process.Problem;

/**
 * Something that is wrong now. Its texts are those of the list of problems.
 *
 * @param subject identifies what is wrong among all of its kind, on every load balancer
 * @param message empty if only another load balancer knows it
 * @param reporter the member without which nobody sees it, as {@link Reporters} names it; empty for the load balancer that has this finding
 */
record Finding(
        IncidentKind kind,
        String subject,
        String object,
        Problem.Severity severity,
        String summary,
        @JsonInclude(NON_DEFAULT) String message,
        @JsonInclude(NON_DEFAULT) String reporter) {
    Finding(
            IncidentKind kind,
            String subject,
            String object,
            Problem.Severity severity,
            String summary,
            String message) {
        this(kind, subject, object, severity, summary, message, "");
    }

    /** The same on all load balancers that find this. */
    String key() {
        return kind.label() + ' ' + subject;
    }

    Finding with(String otherMessage) {
        return new Finding(kind, subject, object, severity, summary, otherMessage, reporter);
    }

    /** With this reporter, unless it has one. */
    Finding from(String member) {
        return reporter.isEmpty() ? new Finding(kind, subject, object, severity, summary, message, member) : this;
    }
}
