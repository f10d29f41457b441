package io.scrimplb.app.platform.cli;

/** The exit codes of the process. */
public final class ExitCode {
    /** Success. */
    public static final int OK = 0;
    /** An error at run time. */
    public static final int FAILURE = 1;
    /** The command line is invalid. */
    public static final int USAGE = 2;
    /** The configuration is invalid. */
    public static final int CONFIGURATION = 3;
    /** A port is in use, or this user may not bind it. */
    public static final int PORT = 4;

    private ExitCode() {}
}
