package io.scrimplb.membership.trust;

import io.scrimplb.membership.trust.TrustException.Reason;
import java.net.Socket;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Validates both client and server certificate chains with a {@link ChainVerifier}. Because this is an extended trust
 * manager, the JDK does not add its own checks of dates, names or key usage. Immutable.
 */
final class MemberTrustManager extends X509ExtendedTrustManager {
    private final ChainVerifier verifier;
    private final boolean checksProtocol;

    MemberTrustManager(ChainVerifier verifier) {
        this(verifier, true);
    }

    /**
     * Creates a trust manager.
     *
     * @param checksProtocol whether to verify the negotiated ALPN protocol along with the certificate. This works only
     *     with the JDK's {@code SSLEngine}. With another engine, pass false and verify the protocol after the handshake
     */
    MemberTrustManager(ChainVerifier verifier, boolean checksProtocol) {
        this.verifier = verifier;
        this.checksProtocol = checksProtocol;
    }

    List<ClusterAuthority> trusted() {
        return verifier.trusted();
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, @Nullable SSLEngine engine)
            throws TrustException {
        check(chain, engine);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, @Nullable SSLEngine engine)
            throws TrustException {
        check(chain, engine);
    }

    private void check(X509Certificate[] chain, @Nullable SSLEngine engine) throws TrustException {
        verifier.verify(chain);
        if (!checksProtocol) {
            return;
        }
        // Require ALPN, even though RFC 7301 makes it optional. The protocol is already known here, because TLS 1.3
        // negotiates it before the certificates are sent.
        String protocol = engine == null ? null : engine.getHandshakeApplicationProtocol();
        if (protocol == null || protocol.isEmpty()) {
            throw new TrustException(Reason.MALFORMED, "it supports no common protocol (ALPN)");
        }
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, @Nullable Socket socket)
            throws TrustException {
        throw enginesOnly();
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, @Nullable Socket socket)
            throws TrustException {
        throw enginesOnly();
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType) throws TrustException {
        throw enginesOnly();
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType) throws TrustException {
        throw enginesOnly();
    }

    /** Returns the issuers that the server lists in its certificate request. */
    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return verifier.trusted().stream().map(ClusterAuthority::anchor).toArray(X509Certificate[]::new);
    }

    private static TrustException enginesOnly() {
        return new TrustException(Reason.MALFORMED, "only handshakes of an SSLEngine are supported");
    }
}
