package io.scrimplb.app.routing.status;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.Locale;

/**
 * Something that changed in the cluster.
 *
 * @param kind such as {@code endpoint-ejected}; for programs
 * @param object what has changed, such as {@code application blog}
 * @param message one line for people; does not repeat the object
 * @param revision id of the document's revision that a change of the configuration has made; empty for other events
 * @param byTenant whether a tenant's machine can cause it at will
 */
public record ClusterEvent(
        Severity severity, String kind, String object, String message, String revision, boolean byTenant) {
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

    public ClusterEvent {
        if (message.length() > MAX_CHARS) {
            message = message.substring(0, MAX_CHARS - 1) + "…";
        }
    }

    public ClusterEvent(Severity severity, String kind, String object, String message, String revision) {
        this(severity, kind, object, message, revision, false);
    }

    public ClusterEvent(Severity severity, String kind, String object, String message) {
        this(severity, kind, object, message, "");
    }

    public static ClusterEvent info(String kind, String object, String message) {
        return new ClusterEvent(Severity.INFO, kind, object, message);
    }

    public static ClusterEvent warning(String kind, String object, String message) {
        return new ClusterEvent(Severity.WARNING, kind, object, message);
    }

    public static ClusterEvent error(String kind, String object, String message) {
        return new ClusterEvent(Severity.ERROR, kind, object, message);
    }

    /** A copy that is marked as an event that a tenant's machine can cause at will. */
    public ClusterEvent causedByTenant() {
        return new ClusterEvent(severity, kind, object, message, revision, true);
    }

    /** Adds the fields that the API shows to a JSON object. */
    public void writeTo(ObjectNode entry) {
        entry.put("severity", severity.name().toLowerCase(Locale.ROOT));
        entry.put("kind", kind);
        entry.put("object", object);
        entry.put("message", message);
        if (!revision.isEmpty()) {
            entry.put("revision", revision);
        }
    }
}
