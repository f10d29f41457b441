package io.scrimplb.app.monitoring.accesslog;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;

/** A file or standard output, to which the lines are written. */
interface LogTarget {
    /** The name for messages. */
    String name();

    /** Opens it for appending. */
    OutputStream open() throws IOException;

    /** Whether to close it and open it again, because a new file should begin. Asked between lines. */
    default boolean isFull() {
        return false;
    }

    /** Standard output. Closing the stream does not close the descriptor, because others write there too. */
    static LogTarget stdout() {
        return new LogTarget() {
            @Override
            public String name() {
                return "standard output";
            }

            @Override
            public OutputStream open() {
                // System.out would hide errors.
                FileOutputStream descriptor = new FileOutputStream(FileDescriptor.out);
                return new OutputStream() {
                    @Override
                    public void write(int octet) throws IOException {
                        descriptor.write(octet);
                    }

                    @Override
                    public void write(byte[] octets, int offset, int length) throws IOException {
                        descriptor.write(octets, offset, length);
                    }
                };
            }
        };
    }
}
