package io.scrimplb.app.core.certificates;

/** Where a certificate comes from. The order is that of preference: the operator's files come before all others. */
public enum CertificateSource {
    /** A file that the configuration names. */
    FILE("file"),
    /** Ordered from an ACME authority (RFC 8555). */
    ACME("acme"),
    /** Made by this program, because there is no other. */
    SELF_SIGNED("self-signed");

    private final String label;

    CertificateSource(String label) {
        this.label = label;
    }

    /** The name in the status. */
    public String label() {
        return label;
    }
}
