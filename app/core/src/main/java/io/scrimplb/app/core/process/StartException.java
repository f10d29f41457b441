package io.scrimplb.app.core.process;

/** The process cannot start. The message is one line: what happened, where, and what to do. */
public final class StartException extends Exception {
    private static final long serialVersionUID = 1;

    /** Decides the exit code. */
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
