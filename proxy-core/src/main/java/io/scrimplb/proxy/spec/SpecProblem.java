package io.scrimplb.proxy.spec;

/**
 * An error in applying a spec, such as an invalid route or a port that cannot be opened.
 *
 * @param name identifies the affected element; see {@link Kind}
 * @param message a one-line description of the error
 */
public record SpecProblem(Kind kind, String name, String message, Reason reason) {

    /** Why the proxy could not use a part of the spec. */
    public enum Reason {
        INVALID,
        HTTP3_UNAVAILABLE,
        PORT_IN_USE,
        PORT_NOT_PERMITTED,
        /** The port could not be bound for any other reason. */
        PORT_NOT_BOUND
    }
    /** The kind of spec element that a problem concerns. */
    public enum Kind {
        // For the next three kinds, name() is the name of the affected listener, upstream or certificate.
        LISTENER("listener"),
        UPSTREAM("upstream"),
        CERTIFICATE("certificate"),
        /** An invalid health check. The problem carries the name of its upstream. */
        HEALTH_CHECK("health check of"),
        /** An ACME HTTP challenge. The problem's name is the challenge token. */
        HTTP_CHALLENGE("challenge"),
        /** An ACME TLS-ALPN challenge. The problem's name is the host being validated. */
        TLS_CHALLENGE("challenge for"),
        // Endpoints, routes and passthroughs have no names, so they are identified by a description such as the host
        // and path.
        ENDPOINT("endpoint"),
        ROUTE("route"),
        PASSTHROUGH("passthrough of"),
        // These problems concern global settings, so their name is empty.
        LIMITS("limits"),
        TIMEOUTS("timeouts"),
        TRUSTED_PROXIES("trusted-proxies");

        private final String label;

        Kind(String label) {
            this.label = label;
        }

        /** Returns the text that precedes the name in messages. */
        public String label() {
            return label;
        }
    }

    /** Creates a problem for an invalid part of a spec. */
    public SpecProblem(Kind kind, String name, String message) {
        this(kind, name, message, Reason.INVALID);
    }

    /** Returns whether the problem is a failure to bind a port. Retrying with the same spec may then succeed. */
    public boolean bindFailure() {
        return reason != Reason.INVALID && reason != Reason.HTTP3_UNAVAILABLE;
    }

    /** Returns whether this problem is about the spec element with the given kind and name. */
    public boolean concerns(Kind partKind, String partName) {
        return kind == partKind && name.equals(partName);
    }

    /** Returns the kind and name for display, such as {@code listener 8443}. */
    public String object() {
        return name.isEmpty() ? kind.label : kind.label + " " + name;
    }

    @Override
    public String toString() {
        return object() + ": " + message;
    }
}
