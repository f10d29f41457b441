package io.scrimplb.app.routing.status;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.core.cluster.ClusterIdentity;
import io.scrimplb.app.core.process.Problem;
import io.scrimplb.app.core.process.Subject;
import io.scrimplb.app.routing.registry.MemberStatus;
import io.scrimplb.membership.Role;
import java.util.Locale;

/**
 * Something that changed in the cluster.
 *
 * @param kind such as {@code endpoint-ejected}; for programs
 * @param target what has changed
 * @param message one line for people; does not repeat the object
 * @param revision id of the document's revision that a change of the configuration has made; empty for other events
 * @param byTenant whether a tenant's machine can cause it at will
 */
public record ClusterEvent(
        Severity severity, String kind, Target target, String message, String revision, boolean byTenant) {
    /** Longer messages are cut. */
    private static final int MAX_CHARS = 400;

    /** What a person should do about it. */
    public enum Severity {
        /** Nothing. */
        INFO,
        /** Look at it soon. */
        WARNING,
        /** Clients get errors. */
        ERROR
    }

    /**
     * The object of an event.
     *
     * @param object identifies it in the API, such as {@code application blog}
     * @param label what people call it
     * @param application the name of the application that is affected, or empty
     * @param machine the name of the machine that is affected, or empty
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
            String host = ClusterIdentity.displayName(member.host());
            return new Target(
                    kind + member.handle(),
                    host.equals(member.host()) ? host : "The backend on " + host,
                    "",
                    member.host());
        }

        /** Any subject other than an application is labelled with the summary, because its kind is an internal name. */
        public static Target of(Problem problem) {
            return problem.subject().isApplication()
                    ? ofApplication(problem.subject().name())
                    : new Target(problem.object(), problem.summary(), "", "");
        }

        public Target withMachine(String name) {
            return new Target(object, label, application, name);
        }
    }

    public ClusterEvent {
        if (message.length() > MAX_CHARS) {
            message = message.substring(0, MAX_CHARS - 1) + "…";
        }
    }

    public ClusterEvent(Severity severity, String kind, Target target, String message, String revision) {
        this(severity, kind, target, message, revision, false);
    }

    public ClusterEvent(Severity severity, String kind, Target target, String message) {
        this(severity, kind, target, message, "");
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

    /** A copy that is marked as an event that a tenant's machine can cause at will. */
    public ClusterEvent causedByTenant() {
        return new ClusterEvent(severity, kind, target, message, revision, true);
    }

    public String object() {
        return target.object();
    }

    /** Adds the fields that the API shows to a JSON object. */
    public void writeTo(ObjectNode entry) {
        entry.put("severity", severity.name().toLowerCase(Locale.ROOT));
        entry.put("kind", kind);
        entry.put("object", target.object());
        entry.put("label", target.label());
        if (!target.application().isEmpty()) {
            entry.put("application", target.application());
        }
        if (!target.machine().isEmpty()) {
            entry.put("machine", target.machine());
        }
        entry.put("message", message);
        if (!revision.isEmpty()) {
            entry.put("revision", revision);
        }
    }
}
