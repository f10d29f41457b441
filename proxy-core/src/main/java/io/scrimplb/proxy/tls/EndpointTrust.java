package io.scrimplb.proxy.tls;

import io.scrimplb.proxy.spec.CertificateValidator;
import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Verifies the certificates of endpoints with the JDK's trust manager, and rewords its errors to tell the operator
 * which setting to change.
 */
final class EndpointTrust extends X509ExtendedTrustManager {
    private final X509ExtendedTrustManager delegate;

    private EndpointTrust(X509ExtendedTrustManager delegate) {
        this.delegate = delegate;
    }

    /** @param authorities the CAs to trust, or an empty list to use the JDK's trust store */
    static EndpointTrust of(List<X509Certificate> authorities) throws GeneralSecurityException {
        KeyStore store = null;
        if (!authorities.isEmpty()) {
            store = KeyStore.getInstance(KeyStore.getDefaultType());
            try {
                store.load(null, null);
            } catch (IOException e) {
                throw new GeneralSecurityException(e);
            }
            for (X509Certificate authority : authorities) {
                store.setCertificateEntry(String.valueOf(store.size()), authority);
            }
        }
        TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(store);
        for (TrustManager manager : factory.getTrustManagers()) {
            if (manager instanceof X509ExtendedTrustManager extended) {
                return new EndpointTrust(extended);
            }
        }
        throw new GeneralSecurityException("the JDK has no trust manager");
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        try {
            delegate.checkServerTrusted(chain, type, engine);
        } catch (CertificateException e) {
            throw new CertificateException(reason(chain, type, engine), e);
        }
    }

    private String reason(X509Certificate[] chain, String type, SSLEngine engine) {
        try {
            delegate.checkServerTrusted(chain, type);
        } catch (CertificateException e) {
            Throwable innermost = e;
            while (innermost.getCause() != null) {
                innermost = innermost.getCause();
            }
            return "its certificate is not trusted: " + innermost.getMessage()
                    + "; set the application's backend-tls.ca to the CA that signed the certificate";
        }
        return "its certificate is for " + String.join(", ", CertificateValidator.names(chain[0])) + ", not for "
                + engine.getPeerHost() + "; set the application's backend-tls.server-name";
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, @Nullable Socket socket)
            throws CertificateException {
        delegate.checkServerTrusted(chain, type, socket);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
        delegate.checkServerTrusted(chain, type);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        delegate.checkClientTrusted(chain, type, engine);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, @Nullable Socket socket)
            throws CertificateException {
        delegate.checkClientTrusted(chain, type, socket);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
        delegate.checkClientTrusted(chain, type);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return delegate.getAcceptedIssuers();
    }
}
