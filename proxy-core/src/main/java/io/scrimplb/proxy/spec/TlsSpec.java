package io.scrimplb.proxy.spec;

import java.util.List;

/**
 * The settings for TLS listeners, and the HTTP versions offered to clients.
 *
 * @param certificates the certificates, selected by server name; the first is the default
 * @param passthroughs the hosts whose connections are forwarded without being decrypted
 * @param challenges the pending challenges with which a CA validates domains
 * @param http2 whether new client connections may use HTTP/2. This also applies to listeners without TLS
 * @param http3 whether each client-facing TLS listener also serves HTTP/3 on the UDP port with the same number (Linux
 *     only)
 */
public record TlsSpec(
        List<CertificateSpec> certificates,
        List<PassthroughSpec> passthroughs,
        List<ChallengeSpec> challenges,
        boolean http2,
        boolean http3) {
    /** A spec with no certificates, passthroughs or challenges. */
    public static final TlsSpec NONE = new TlsSpec(List.of(), List.of(), List.of());

    public TlsSpec {
        certificates = List.copyOf(certificates);
        passthroughs = List.copyOf(passthroughs);
        challenges = List.copyOf(challenges);
    }

    /** Creates a spec with HTTP/2 enabled and HTTP/3 disabled. */
    public TlsSpec(
            List<CertificateSpec> certificates, List<PassthroughSpec> passthroughs, List<ChallengeSpec> challenges) {
        this(certificates, passthroughs, challenges, true, false);
    }
}
