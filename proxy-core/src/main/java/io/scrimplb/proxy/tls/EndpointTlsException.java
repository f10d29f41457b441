package io.scrimplb.proxy.tls;

import io.netty.handler.ssl.NotSslRecordException;
import java.io.IOException;
import java.security.cert.CertificateException;
import org.jspecify.annotations.Nullable;

/**
 * Signals that the TLS handshake with an endpoint failed. The message is written for the operator, and there is no
 * stack trace.
 */
public final class EndpointTlsException extends IOException {
    private static final long serialVersionUID = 1;

    private final boolean refused;

    private EndpointTlsException(String message, @Nullable Throwable cause, boolean refused) {
        super(message, cause);
        this.refused = refused;
    }

    /** Returns whether the endpoint ended the handshake, with or without an alert. */
    boolean wasRefused() {
        return refused;
    }

    @Override
    public synchronized Throwable fillInStackTrace() {
        return this;
    }

    /** Returns the exception for an upstream whose TLS settings could not be applied. The status shows the details. */
    public static EndpointTlsException notConfigured() {
        return new EndpointTlsException("its TLS settings do not work; run 'scrimp status' for details", null, false);
    }

    /**
     * Wraps a handshake failure. For a rejected certificate, the message gives the reason for the rejection instead of
     * the TLS engine's generic error.
     */
    static EndpointTlsException of(Throwable failure) {
        Throwable at = failure;
        while (at.getCause() != null && !(at instanceof CertificateException)) {
            at = at.getCause();
        }
        // Replace the message of a NotSslRecordException, because it contains the raw bytes that the endpoint sent.
        String message =
                at instanceof NotSslRecordException ? "it does not speak TLS" : String.valueOf(at.getMessage());
        boolean refused = !(at instanceof NotSslRecordException || at instanceof CertificateException);
        return new EndpointTlsException(message, failure, refused);
    }
}
