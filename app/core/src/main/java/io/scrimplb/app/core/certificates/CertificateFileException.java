package io.scrimplb.app.core.certificates;

import java.nio.file.Path;

/**
 * A certificate file cannot be used. The message is one line: the path, then the reason. It contains nothing of a key.
 */
public final class CertificateFileException extends Exception {
    private static final long serialVersionUID = 1;

    private final transient Path file;
    private final String reason;

    CertificateFileException(Path file, String reason) {
        super(file + ": " + reason);
        this.file = file;
        this.reason = reason;
    }

    /** The file with the certificate or the one with the key. */
    public Path file() {
        return file;
    }

    /** What is wrong, to be put after the name of the file. */
    public String reason() {
        return reason;
    }
}
