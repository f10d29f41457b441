package io.scrimplb.app.core.process;

/** The usual severity and summary for each kind of {@link Subject}. Stateless. */
final class ProblemKinds {
    private ProblemKinds() {}

    static Problem.Severity severity(String kind) {
        return switch (kind) {
            case Subject.APPLICATION,
                    "listener",
                    "certificate",
                    "certificates",
                    "login",
                    "member",
                    "port",
                    "tunnel of",
                    "seeds",
                    "configuration file" -> Problem.Severity.ERROR;
            default -> Problem.Severity.WARNING;
        };
    }

    /** Only what all load balancers share goes without the machine. */
    static String summary(Subject subject, Problem.Severity severity, String machine) {
        String name = subject.name();
        boolean error = severity == Problem.Severity.ERROR;
        return switch (subject.kind()) {
            case Subject.APPLICATION, "backend", "load balancer", "member" -> name + " needs attention";
            case "certificate" -> "The certificate " + name + " needs attention";
            case "certificates" -> "A domain has no certificate on " + machine;
            case "login" -> "The login " + name + " does not work";
            case "webhook" -> "Alerts do not reach " + name;
            case "configuration conflict" -> "Two changes of " + name + " are in conflict";
            case "tunnel of" -> "The tunnel of " + name + " does not work";
            case "tunnel to" -> "The tunnel from " + machine + " to " + name + " does not work";
            case "listener", "port" -> "Port " + name + " on " + machine + " has a problem";
            case Subject.APPLICATION_FILE ->
                "A file in apps.d on " + machine + (error ? " is broken" : " needs attention");
            case "docker" -> "A container on " + machine + " is not served";
            case "scrimp add", "the configuration file or --app" -> "An application on " + machine + " is not served";
            case "definitions" -> "An application on " + machine + " is defined twice";
            case "configuration file" ->
                "The configuration file on " + machine + (error ? " is not in force" : " needs attention");
            case "standard ports" -> machine + " does not serve the standard ports";
            case "restart" -> machine + " needs a restart";
            case "credential" -> "The credential of " + machine + " needs attention";
            case "state-dir" -> machine + " cannot save its state";
            case "seeds" -> machine + (error ? " does not find its cluster" : " cannot publish its address");
            case "link" -> "A link of " + machine + " is broken";
            case "drain" -> machine + " is drained";
            case "acme" -> "Automatic certificates on " + machine + " have a problem";
            case "dns" -> "DNS on " + machine + " has a problem";
            case "access log", "cluster", "console", "orchestrator", "shared configuration", "virtual IP", "address" ->
                "The " + subject.kind() + " has a problem on " + machine;
            default -> machine + " has a problem with " + subject;
        };
    }
}
