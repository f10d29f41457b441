package io.scrimplb.proxy.tls;

/**
 * Whether and how a handshake asks the client for a certificate.
 *
 * <p>BoringSSL accepts no Ed25519 or P-521 signatures, and Netty has no option to enable them. The JDK's library accepts
 * both, but is slower and has no post-quantum key exchange. The library must be chosen before the client shows its key,
 * so the JDK serves the clients that support Ed25519, such as curl and programs in Go or Python. Browsers do not.
 */
public enum CertificateRequest {
    NONE,
    /** For an RSA, P-256 or P-384 key. */
    USUAL_KEY,
    /** Also for an Ed25519 or P-521 key. */
    ANY_KEY;

    /** The signature scheme (RFC 8446, 4.2.3). */
    private static final int ED25519 = 0x0807;

    /** Returns the request for a client of a host that needs a certificate. */
    public static CertificateRequest to(ClientHello hello) {
        return hello.signatureSchemes().contains(ED25519) ? ANY_KEY : USUAL_KEY;
    }
}
