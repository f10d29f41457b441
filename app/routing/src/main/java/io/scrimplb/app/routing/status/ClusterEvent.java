package io.scrimplb.app.routing.status;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.Subject;
import io.scrimplb.app.platform.admin.Change;
import io.scrimplb.app.routing.planner.MemberStatus;
import io.scrimplb.membership.Role;

/**
 * An entry in the cluster's event log.
 *
 * @param kind a machine-readable type, such as {@code endpoint-ejected}
 * @param target the object that changed
 * @param message a one-line description that does not repeat the target
 * @param revision the ID of the document revision created by a configuration change; empty for other events
 */
public record ClusterEvent(Severity severity, String kind, Target target, String message, String revision) {
    /** Longer messages are truncated. */
    private static final int MAX_CHARS = 400;

    private static final int MAX_LINK_CHARS = 1_000;

    /** How urgently an event needs attention. */
    public enum Severity {
        /** No action is needed. */
        INFO,
        /** An operator should investigate soon. */
        WARNING,
        /** Clients are getting errors. */
        ERROR
    }

    /**
     * The object that an event concerns.
     *
     * @param object the identifier used in the API, such as {@code application blog}
     * @param label the display name. The event log replaces the name of an application with its title
     * @param application the name of the affected application, or empty
     * @param machine the name of the affected machine, or empty
     */
    public record Target(String object, String label, String application, String machine) {
        public static Target named(String object) {
            return new Target(object, object, "", "");
        }

        public static Target ofApplication(String name) {
            return new Target(Subject.application(name).toString(), name, name, "");
        }

        public static Target of(MemberStatus member) {
            String kind = member.role() == Role.LOAD_BALANCER ? "load balancer " : "backend ";
            return new Target(kind + member.handle(), member.host(), "", member.host());
        }

        /**
         * Returns the event target for a problem. An application's problem is labelled with the application name. Any
         * other problem is labelled with its summary.
         */
        public static Target of(Problem problem) {
            return problem.subject().isApplication()
                    ? ofApplication(problem.subject().name())
                    : new Target(problem.object(), problem.summary(), "", "");
        }

        /** @param machine the name of the machine whose admin API has made the change */
        public static Target of(Change change, String machine) {
            if (change.subject().isEmpty()) {
                return named(machine).withMachine(machine);
            }
            return change.isOfApplication() ? ofApplication(change.subject()) : named(change.subject());
        }

        public Target withLabel(String other) {
            return new Target(object, other, application, machine);
        }

        public Target withMachine(String name) {
            return new Target(object, label, application, name);
        }
    }

    public ClusterEvent {
        if (message.length() > MAX_CHARS) {
            message = shorten(message);
        }
    }

    /** Keeps a link whole, such as the one with which a CA lets an operator unpause an account. */
    private static String shorten(String message) {
        int cut = MAX_CHARS - 1;
        int wordStart = message.lastIndexOf(' ', cut) + 1;
        int wordEnd = (message + " ").indexOf(' ', wordStart);
        if (wordEnd - wordStart <= MAX_LINK_CHARS
                && message.substring(wordStart, wordEnd).contains("https://")) {
            cut = wordEnd;
        }
        return cut == message.length() ? message : message.substring(0, cut) + "…";
    }

    public ClusterEvent(Severity severity, String kind, Target target, String message) {
        this(severity, kind, target, message, "");
    }

    /**
     * Creates the event for a change that was made through this load balancer's admin API.
     *
     * @param machine the name of this load balancer
     */
    public static ClusterEvent of(Change change, String author, String machine) {
        return new ClusterEvent(
                Severity.INFO,
                change.kind().eventKind(),
                Target.of(change, machine),
                change.message(author),
                change.revision());
    }

    public static ClusterEvent info(String kind, Target target, String message) {
        return new ClusterEvent(Severity.INFO, kind, target, message);
    }

    public static ClusterEvent warning(String kind, Target target, String message) {
        return new ClusterEvent(Severity.WARNING, kind, target, message);
    }

    public static ClusterEvent error(String kind, Target target, String message) {
        return new ClusterEvent(Severity.ERROR, kind, target, message);
    }

    public ClusterEvent withTarget(Target other) {
        return new ClusterEvent(severity, kind, other, message, revision);
    }

    public String object() {
        return target.object();
    }
}
