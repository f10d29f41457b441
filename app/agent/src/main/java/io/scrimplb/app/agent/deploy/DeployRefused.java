package io.scrimplb.app.agent.deploy;

/** A deploy cannot begin or go on. The message is one line for people. */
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

    /** Whether there is no such application or deploy here. */
    public boolean isUnknown() {
        return unknown;
    }
}
