package io.scrimplb.proxy.spec;

/**
 * A part of a spec that was left out, or a listener that could not be opened.
 *
 * @param name tells it from others of its kind; see {@link Kind}
 * @param message what is wrong, in one line
 */
public record SpecProblem(Kind kind, String name, String message, Reason reason) {

    /** Why the part is not in use. */
    public enum Reason {
        INVALID,
        HTTP3_UNAVAILABLE,
        PORT_IN_USE,
        PORT_NOT_PERMITTED,
        /** The port could not be bound for any other reason. */
        PORT_NOT_BOUND
    }
    /** The part of the spec. */
    public enum Kind {
        // Named as in the spec.
        LISTENER("listener"),
        UPSTREAM("upstream"),
        CERTIFICATE("certificate"),
        /** Named by its upstream. */
        HEALTH_CHECK("health check of"),
        /** Named by its token. */
        HTTP_CHALLENGE("challenge"),
        /** Named by its host. */
        TLS_CHALLENGE("challenge for"),
        // These have no name in the spec, and get a description for people.
        ENDPOINT("endpoint"),
        ROUTE("route"),
        PASSTHROUGH("passthrough of"),
        // A spec has one of each, so the name is empty.
        LIMITS("limits"),
        TIMEOUTS("timeouts"),
        TRUSTED_PROXIES("trusted-proxies");

        private final String label;

        Kind(String label) {
            this.label = label;
        }

        /** The words in front of the name in messages. */
        public String label() {
            return label;
        }
    }

    /** A part that is not valid. */
    public SpecProblem(Kind kind, String name, String message) {
        this(kind, name, message, Reason.INVALID);
    }

    /** Returns whether a port could not be bound, in which case the same spec may succeed later. */
    public boolean bindFailure() {
        return reason != Reason.INVALID && reason != Reason.HTTP3_UNAVAILABLE;
    }

    /** Whether it is a problem of this part. */
    public boolean concerns(Kind partKind, String partName) {
        return kind == partKind && name.equals(partName);
    }

    /** Kind and name for people, such as {@code listener 8443}. */
    public String object() {
        return name.isEmpty() ? kind.label : kind.label + " " + name;
    }

    /** One line for a log. */
    @Override
    public String toString() {
        return object() + ": " + message;
    }
}
