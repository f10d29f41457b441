package io.scrimplb.app.platform.certificates;

import java.nio.file.Path;

/**
 * Thrown if a certificate file is unusable. The one-line message consists of the path and the reason, and never
 * contains key material.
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

    /** Returns the path of the unusable certificate file or key file. */
    public Path file() {
        return file;
    }

    /** Returns the part of the error message that comes after the file name. */
    public String reason() {
        return reason;
    }
}
