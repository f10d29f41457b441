package io.scrimplb.membership.trust;

import io.scrimplb.membership.trust.TrustException.Reason;
import java.net.Socket;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Accepts the certificate chains that {@link ChainVerifier} accepts, on both sides of a connection. The JDK adds no
 * checks of its own, such as dates, names or key usage, to an extended trust manager. Immutable.
 */
final class MemberTrustManager extends X509ExtendedTrustManager {
    private final ChainVerifier verifier;
    private final boolean checksProtocol;

    MemberTrustManager(ChainVerifier verifier) {
        this(verifier, true);
    }

    /** @param checksProtocol false if the caller checks ALPN after the handshake; only the JDK's engine tells it before */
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
        // RFC 7301 allows connections without ALPN; we do not. In TLS 1.3 the protocol is chosen before the
        // certificates are sent.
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

    /** The issuers that the server names in its certificate request. */
    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return verifier.trusted().stream().map(ClusterAuthority::anchor).toArray(X509Certificate[]::new);
    }

    private static TrustException enginesOnly() {
        return new TrustException(Reason.MALFORMED, "only handshakes of an SSLEngine are supported");
    }
}
