package io.scrimplb.membership.trust;

import java.security.cert.CertificateException;

/** Thrown if a peer is not trusted. The message is meant for the operator. */
public final class TrustException extends CertificateException {
    private static final long serialVersionUID = 1;

    public enum Reason {
        /** The peer's certificate was issued under a different secret. */
        OTHER_SECRET,
        /** The peer's certificate is not a valid cluster certificate. */
        MALFORMED
    }

    private final Reason reason;

    TrustException(Reason reason, String message) {
        super(message);
        this.reason = reason;
    }

    public Reason reason() {
        return reason;
    }
}
