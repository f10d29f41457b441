package io.scrimplb.proxy.tls;

import io.netty.handler.ssl.util.SimpleKeyManagerFactory;
import io.scrimplb.proxy.spec.CertificateSpec;
import java.net.Socket;
import java.security.KeyStore;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import javax.net.ssl.KeyManager;
import javax.net.ssl.ManagerFactoryParameters;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/**
 * A key manager for a single certificate, which the proxy has already selected. The JDK's key manager is not used
 * because it needs a key store. Building a key store takes longer than a TLS handshake.
 */
final class SingleKeyManager extends X509ExtendedKeyManager {
    private static final String ALIAS = "certificate";

    private final CertificateSpec certificate;
    private final String keyType;

    private SingleKeyManager(CertificateSpec certificate) {
        this.certificate = certificate;
        this.keyType = certificate.key().getAlgorithm();
    }

    /** Creates a key manager factory for the certificate. The factory works with both TLS implementations. */
    static SimpleKeyManagerFactory factory(CertificateSpec certificate) {
        KeyManager manager = new SingleKeyManager(certificate);
        return new SimpleKeyManagerFactory() {
            @Override
            protected void engineInit(@Nullable KeyStore keyStore, char @Nullable [] password) {}

            @Override
            protected void engineInit(ManagerFactoryParameters parameters) {}

            @Override
            protected KeyManager[] engineGetKeyManagers() {
                return new KeyManager[] {manager};
            }
        };
    }

    @Override
    public @Nullable String chooseEngineServerAlias(
            String type, Principal @Nullable [] issuers, @Nullable SSLEngine engine) {
        return type.equals(keyType) ? ALIAS : null;
    }

    @Override
    public @Nullable String chooseServerAlias(String type, Principal @Nullable [] issuers, @Nullable Socket socket) {
        return type.equals(keyType) ? ALIAS : null;
    }

    @Override
    public String @Nullable [] getServerAliases(String type, Principal @Nullable [] issuers) {
        return type.equals(keyType) ? new String[] {ALIAS} : null;
    }

    @Override
    public X509Certificate @Nullable [] getCertificateChain(String alias) {
        return certificate.chain().toArray(X509Certificate[]::new);
    }

    @Override
    public PrivateKey getPrivateKey(String alias) {
        return certificate.key();
    }

    @Override
    public String @Nullable [] getClientAliases(String type, Principal @Nullable [] issuers) {
        return null;
    }

    @Override
    public @Nullable String chooseClientAlias(String[] types, Principal @Nullable [] issuers, @Nullable Socket socket) {
        return null;
    }
}
