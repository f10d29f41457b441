package io.scrimplb.app.platform.process;

/** Thrown if the process cannot start. The one-line message says what happened, where, and how to fix it. */
public final class StartException extends Exception {
    private static final long serialVersionUID = 1;

    /** The category of the failure, which determines the exit code. */
    public enum Kind {
        /** Neither the configuration nor a port is the cause. */
        FAILED,
        /** The configuration is wrong. */
        CONFIGURATION,
        /** A port is in use or not permitted. */
        PORT
    }

    private final Kind kind;

    public StartException(Kind kind, String message) {
        super(message);
        this.kind = kind;
    }

    public Kind kind() {
        return kind;
    }
}
