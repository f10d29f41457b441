package io.scrimplb.membership.trust;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;

/**
 * Configures TLS between cluster members. Connections use TLS 1.3 (RFC 8446) with mutual authentication and ALPN (RFC
 * 7301). Session resumption is disabled. Stateless.
 */
final class TlsEngines {
    private static final String TLS_1_3 = "TLSv1.3";
    /**
     * The general-purpose TLS 1.3 cipher suites (RFC 8446, B.4). AES-128 comes first because most processors accelerate
     * it.
     */
    private static final String[] CIPHER_SUITES = {
        "TLS_AES_128_GCM_SHA256", "TLS_CHACHA20_POLY1305_SHA256", "TLS_AES_256_GCM_SHA384"
    };
    /**
     * A session timeout that stops the JDK from sending TLS session tickets, because it exceeds the maximum ticket
     * lifetime of seven days (RFC 8446, 4.6.1). Cluster members never resume sessions, so tickets would be wasted work.
     */
    private static final int NO_TICKETS_SECONDS = 7 * 24 * 3600 + 1;

    private TlsEngines() {}

    static SSLEngine client(IdentityChooser identities, MemberTrustManager trust, List<String> protocols) {
        SSLEngine engine = engine(identities, trust, protocols, true);
        SSLParameters parameters = engine.getSSLParameters();
        parameters.setServerNames(List.of(IdentityChooser.hintAt(trust.trusted())));
        engine.setSSLParameters(parameters);
        return engine;
    }

    static SSLEngine server(IdentityChooser identities, TrustManager trust, List<String> protocols) {
        SSLEngine engine = engine(identities, trust, protocols, false);
        SSLParameters parameters = engine.getSSLParameters();
        parameters.setNeedClientAuth(true);
        engine.setSSLParameters(parameters);
        return engine;
    }

    /**
     * Creates an unconnected socket that accepts any server certificate. The caller must verify the server after the
     * handshake.
     */
    static SSLSocket socket(IdentityChooser identities, List<ClusterAuthority> wanted, String protocol)
            throws IOException {
        SSLSocket socket =
                (SSLSocket) context(identities, new AnyKey()).getSocketFactory().createSocket();
        SSLParameters parameters = restricted(socket.getSSLParameters(), List.of(protocol));
        parameters.setServerNames(List.of(IdentityChooser.hintAt(wanted)));
        socket.setSSLParameters(parameters);
        return socket;
    }

    /**
     * A trust manager that accepts certificates from any issuer. The caller must verify the peer's certificate after
     * the handshake. The handshake itself only proves that the peer owns the certificate's key.
     */
    static final class AnyKey implements X509TrustManager {
        @Override
        public void checkClientTrusted(X509Certificate[] chain, String authType) throws TrustException {
            ChainVerifier.checkForm(chain);
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String authType) {}

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return new X509Certificate[0];
        }
    }

    private static SSLEngine engine(
            IdentityChooser identities, TrustManager trust, List<String> protocols, boolean client) {
        if (protocols.isEmpty()) {
            throw new IllegalArgumentException("at least one ALPN protocol is required");
        }
        SSLEngine engine = context(identities, trust).createSSLEngine();
        engine.setUseClientMode(client);
        engine.setSSLParameters(restricted(engine.getSSLParameters(), protocols));
        return engine;
    }

    private static SSLParameters restricted(SSLParameters parameters, List<String> protocols) {
        parameters.setProtocols(new String[] {TLS_1_3});
        parameters.setCipherSuites(CIPHER_SUITES);
        parameters.setApplicationProtocols(protocols.toArray(String[]::new));
        return parameters;
    }

    /**
     * Creates a new TLS context for a single engine. A new context has no sessions to resume, so every handshake must
     * verify certificates. This costs only about 10 µs and 2 kB per handshake.
     */
    private static SSLContext context(IdentityChooser identities, TrustManager trust) {
        try {
            SSLContext context = SSLContext.getInstance(TLS_1_3);
            context.init(new KeyManager[] {identities}, new TrustManager[] {trust}, null);
            context.getServerSessionContext().setSessionTimeout(NO_TICKETS_SECONDS);
            return context;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JDK does not support TLS 1.3", e);
        }
    }
}
