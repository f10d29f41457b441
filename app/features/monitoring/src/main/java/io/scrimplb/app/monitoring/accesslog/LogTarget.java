package io.scrimplb.app.monitoring.accesslog;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;

/** The destination of the access log: a file or standard output. */
interface LogTarget {
    /** Returns the name to use in messages. */
    String name();

    /** Opens the target for appending. */
    OutputStream open() throws IOException;

    /** Returns whether the target should be reopened to start a new file. Called only between lines. */
    default boolean isFull() {
        return false;
    }

    /**
     * Returns a target for standard output. Closing its stream leaves the file descriptor open, because other code also
     * writes to it.
     */
    static LogTarget stdout() {
        return new LogTarget() {
            @Override
            public String name() {
                return "standard output";
            }

            @Override
            public OutputStream open() {
                // Write to the file descriptor directly, because System.out swallows write errors.
                return new FileOutputStream(FileDescriptor.out) {
                    @Override
                    public void close() {}
                };
            }
        };
    }
}
