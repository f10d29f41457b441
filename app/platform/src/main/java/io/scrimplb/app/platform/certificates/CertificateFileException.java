package io.scrimplb.app.platform.certificates;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.problem.Installation;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.process.PlatformProblem;
import java.nio.file.AccessDeniedException;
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

    CertificateFileException(Path file, AccessDeniedException cause) {
        this(file, "is not readable by this user; " + Installation.CURRENT.secretFileAdvice(file));
        initCause(cause);
    }

    /** Returns the problem that the status shows for the certificate. */
    Problem toProblem(CertificateFile certificate) {
        if (getCause() instanceof AccessDeniedException) {
            return PlatformProblem.CERTIFICATE_FILE_DENIED.about(
                    certificate.name(), arg("file", file), arg("remedy", Installation.CURRENT.secretFileAdvice(file)));
        }
        return PlatformProblem.CERTIFICATE_FILE_INVALID.about(
                certificate.name(), arg("error", messageFor(certificate)));
    }

    /** Returns the message, without the path if the name of the certificate already contains it. */
    String messageFor(CertificateFile certificate) {
        return file.equals(certificate.chain()) ? reason : file + ": " + reason;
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
