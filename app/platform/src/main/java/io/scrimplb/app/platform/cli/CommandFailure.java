package io.scrimplb.app.platform.cli;

import io.scrimplb.app.platform.process.StartException;

/**
 * A command has failed for a reason that the user can fix. The message is one line that says what happened and what to
 * do.
 */
public final class CommandFailure extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final int exitCode;

    /** Creates a failure with the exit code {@link ExitCode#FAILURE}. */
    public CommandFailure(String message) {
        this(ExitCode.FAILURE, message);
    }

    /**
     * Creates a failure with the given exit code.
     *
     * @param exitCode one of the {@link ExitCode} constants
     */
    public CommandFailure(int exitCode, String message) {
        super(message);
        this.exitCode = exitCode;
    }

    public static CommandFailure of(StartException failure) {
        return new CommandFailure(
                switch (failure.kind()) {
                    case FAILED -> ExitCode.FAILURE;
                    case CONFIGURATION -> ExitCode.CONFIGURATION;
                    case PORT -> ExitCode.PORT;
                },
                String.valueOf(failure.getMessage()));
    }

    public int exitCode() {
        return exitCode;
    }
}
