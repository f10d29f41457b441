package io.scrimplb.app.hosting.deploy;

/** Thrown when a deploy cannot start or continue. The message is a single line for the user. */
public final class DeployRefused extends Exception {
    private static final long serialVersionUID = 1;

    private final boolean unknown;

    private DeployRefused(String message, boolean unknown) {
        super(message);
        this.unknown = unknown;
    }

    static DeployRefused because(String message) {
        return new DeployRefused(message, false);
    }

    static DeployRefused unknown(String message) {
        return new DeployRefused(message, true);
    }

    /** Returns true if the application or deploy does not exist in this process. */
    public boolean isUnknown() {
        return unknown;
    }
}
