package io.scrimplb.proxy.tls;

import java.nio.charset.StandardCharsets;
import java.security.cert.Certificate;
import java.security.cert.CertificateEncodingException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.Map;
import java.util.WeakHashMap;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * The certificate chain, if any, that a client presented on one connection. Not thread-safe.
 *
 * <p>The TLS handshake proves that the client holds the private key, but does not check who issued the certificate.
 * Requests on one connection may go to applications that trust different CAs, so {@link #isTrustedBy} must be called
 * for each request.
 */
public final class ClientCertificate {
    /** Maximum number of certificates in a client's chain. A longer chain fails the handshake. */
    static final int MAX_CHAIN = 5;

    /** Maximum total size of a client's chain. */
    static final int MAX_CHAIN_BYTES = 16 * 1024;

    /**
     * Estimated bytes of memory used per byte of a client's certificate chain. This covers the TLS engine's copies, the
     * parsed certificates and the HTTP header that carries the certificate.
     */
    private static final int MEMORY_PER_BYTE = 8;

    private static final X509Certificate[] NONE = {};

    private final @Nullable String serverName;
    private final X509Certificate[] chain;

    /**
     * Caches the result of validating the chain against each set of trusted CAs. The value is the expiry time in epoch
     * milliseconds, or 0 if the chain was rejected.
     */
    private final Map<ClientTrust, Long> verdicts = new WeakHashMap<>(2);

    private @Nullable String subject;
    private @Nullable String encoded;

    /**
     * @param serverName the server name from the {@link ClientHello}
     * @param session the session of the completed handshake
     */
    public ClientCertificate(@Nullable String serverName, SSLSession session) {
        this.serverName = serverName;
        this.chain = chain(session);
    }

    private static X509Certificate[] chain(SSLSession session) {
        try {
            Certificate[] sent = session.getPeerCertificates();
            // BoringSSL accepts some certificates that the JDK cannot parse, and Netty parses a certificate only on
            // first use. Force parsing now, so that a failure is caught here.
            var unused = sent[0].getPublicKey();
            return Arrays.copyOf(sent, sent.length, X509Certificate[].class);
        } catch (SSLPeerUnverifiedException | IllegalStateException noneOrUnreadable) {
            return NONE;
        }
    }

    /**
     * Returns whether this client certificate applies to {@code host}. A server name in the TLS handshake (SNI) limits
     * the certificate to that one host.
     */
    public boolean isFor(String host) {
        return serverName == null || serverName.equalsIgnoreCase(host);
    }

    /** Returns whether the client sent a certificate. The methods below require one. */
    public boolean isPresent() {
        return chain.length > 0;
    }

    /** Returns whether the certificate is within its validity period, which may end while the connection is open. */
    public boolean isCurrent(long epochMillis) {
        return chain[0].getNotBefore().toInstant().toEpochMilli() <= epochMillis
                && epochMillis <= chain[0].getNotAfter().toInstant().toEpochMilli();
    }

    public boolean isTrustedBy(ClientTrust trust, long epochMillis) {
        return epochMillis <= verdicts.computeIfAbsent(trust, first -> first.acceptsUntil(chain));
    }

    /**
     * Returns the certificate's subject name (RFC 4514). Bytes other than printable ASCII are escaped, so that the name
     * can be sent in an HTTP header.
     */
    public String subject() {
        if (subject == null) {
            byte[] name = chain[0].getSubjectX500Principal().getName().getBytes(StandardCharsets.UTF_8);
            StringBuilder text = new StringBuilder();
            boolean escaped = false;
            for (int i = 0; i < name.length; i++) {
                byte b = name[i];
                // Escape unprintable bytes, and also a trailing space because a header value cannot end with one.
                if (b < ' ' || b > '~' || (b == ' ' && i == name.length - 1)) {
                    text.append(escaped ? "" : "\\")
                            .append(HexFormat.of().withUpperCase().toHexDigits(b));
                } else {
                    text.append((char) b);
                }
                escaped = b == '\\' && !escaped;
            }
            subject = text.toString();
        }
        return subject;
    }

    /**
     * Returns the certificate as Base64 between colons. This is the byte sequence format of HTTP structured fields (RFC
     * 9440, 2.1).
     */
    public String encoded() {
        if (encoded == null) {
            encoded = ":" + Base64.getEncoder().encodeToString(der(chain[0])) + ":";
        }
        return encoded;
    }

    /** Returns the estimated memory that the chain adds to the connection. */
    public int memoryBytes() {
        return MEMORY_PER_BYTE * bytes(chain);
    }

    static int bytes(X509Certificate[] chain) {
        return Arrays.stream(chain).mapToInt(one -> der(one).length).sum();
    }

    private static byte[] der(X509Certificate certificate) {
        try {
            return certificate.getEncoded();
        } catch (CertificateEncodingException e) {
            throw new IllegalStateException("cannot encode a parsed certificate", e);
        }
    }
}
