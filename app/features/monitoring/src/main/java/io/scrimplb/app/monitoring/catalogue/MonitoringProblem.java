package io.scrimplb.app.monitoring.catalogue;

import static io.scrimplb.app.model.problem.ProblemCode.error;
import static io.scrimplb.app.model.problem.ProblemCode.warning;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.ProblemCode;

/** The problems of the logs, of alerts, and of collecting the status. */
public enum MonitoringProblem implements ProblemCode {
    ACCESS_LOG_NOT_WRITTEN(warning(
            "access log",
            "{machine} cannot write the access log",
            "{file} cannot be written ({error}), so log lines are being lost.",
            "Make sure that the directory exists, has free space and is writable by this user. Then run"
                    + " 'scrimp reload'.")),
    REQUEST_LOG_NOT_WRITTEN(
            warning(
                    "request log",
                    "{machine} cannot write the request log",
                    "{directory} cannot be written ({error}), so only the last requests are kept, in memory.",
                    "Make sure that its disk has free space and is writable by this user, or set 'request-log.keep' to 'off'.")),
    WEBHOOK_REFUSED(warning(
            "webhook",
            "Alerts do not reach {name}",
            "The webhook refused an alert with {response}. The alert is not sent again.",
            "Check 'url', 'format' and 'token' under 'alerts' in the configuration.")),
    WEBHOOK_UNAVAILABLE(warning(
            "webhook",
            "Alerts do not reach {name}",
            "The webhook is not accepting alerts: {error}. Delivery will be retried.",
            "Check that the webhook is running and reachable.")),
    TOO_MANY_ALERTS(warning(
            "alerts",
            "{group} has too many problems to send a separate alert for each",
            "Further problems of this kind will not get their own alerts.",
            "Run 'scrimp status' to list them.")),
    TEST_ALERT(warning("alerts", "Test alert from {name}", "Alerts reach this webhook.", "")),
    NO_BALANCER_REACHED(error(
            "backend",
            "{name} reaches no load balancer",
            "Unless the network of {name} is at fault, all your sites are down.",
            "Check the load balancer's machine, and run 'scrimp doctor' on {name}.")),
    BALANCER_WITHOUT_HTTPS(
            warning(
                    "load balancer",
                    "The load balancer {name} serves HTTPS sites as plain HTTP",
                    "{other} uses HTTPS, but this load balancer has not taken over its settings and certificates.",
                    "Remove 'acme' and 'certificates' from local-settings on both. If the two differed at an upgrade, the status says what to write there.")),
    BALANCER_STATUS_MISSING(warning(
                    "load balancer",
                    "{name} does not answer",
                    "If that load balancer has problems of its own, they are missing from this list.",
                    "Check that the machine is running and not overloaded, and that its network works.")
            .withCondition(Problem.AWAY));

    private final Definition definition;

    MonitoringProblem(Definition definition) {
        this.definition = definition;
    }

    @Override
    public Definition definition() {
        return definition;
    }
}
