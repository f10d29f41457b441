package io.scrimplb.proxy.spec;

import java.util.List;

/**
 * Settings for TLS listeners.
 *
 * @param certificates chosen by the host that the client names; the first is the default
 * @param passthroughs hosts whose connections are not decrypted
 * @param challenges of certificate authorities
 * @param http2 whether new connections of clients may use HTTP/2. Also holds for clients that start with it in clear text
 * @param http3 whether each TLS listener for clients also serves HTTP/3, on the UDP port with the same number. Only on Linux
 */
public record TlsSpec(
        List<CertificateSpec> certificates,
        List<PassthroughSpec> passthroughs,
        List<ChallengeSpec> challenges,
        boolean http2,
        boolean http3) {
    /** No certificates, passthroughs and challenges. */
    public static final TlsSpec NONE = new TlsSpec(List.of(), List.of(), List.of());

    public TlsSpec {
        certificates = List.copyOf(certificates);
        passthroughs = List.copyOf(passthroughs);
        challenges = List.copyOf(challenges);
    }

    /** With HTTP/2, and without HTTP/3. */
    public TlsSpec(
            List<CertificateSpec> certificates, List<PassthroughSpec> passthroughs, List<ChallengeSpec> challenges) {
        this(certificates, passthroughs, challenges, true, false);
    }
}
