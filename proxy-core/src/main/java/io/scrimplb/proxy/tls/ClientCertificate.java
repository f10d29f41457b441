package io.scrimplb.proxy.tls;

import io.netty.handler.ssl.OpenSslSession;
import io.netty.handler.ssl.util.LazyX509Certificate;
import java.nio.charset.StandardCharsets;
import java.security.cert.Certificate;
import java.security.cert.CertificateEncodingException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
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
     * Estimated bytes of memory used per byte of a client's certificate chain. This covers the TLS engine's copies, our
     * own copy and the HTTP headers that carry the certificate.
     */
    private static final int MEMORY_PER_BYTE = 8;

    /** The worst case with the JDK's TLS engine, whose session keeps the parsed certificates. */
    private static final int PARSED_MEMORY_PER_BYTE = 64;

    private final @Nullable String serverName;

    /** The chain stays encoded, because a stranger's certificate can take fifty times its size once it is parsed. */
    private List<byte[]> chain = List.of();

    private final int memoryPerByte;
    private long notBeforeMillis;
    private long notAfterMillis;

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
        this.memoryPerByte = session instanceof OpenSslSession ? MEMORY_PER_BYTE : PARSED_MEMORY_PER_BYTE;
        try {
            List<byte[]> sent = Arrays.stream(session.getPeerCertificates())
                    .map(ClientCertificate::der)
                    .toList();
            // BoringSSL accepts some certificates that the JDK cannot parse.
            X509Certificate leaf = new LazyX509Certificate(sent.get(0));
            notBeforeMillis = leaf.getNotBefore().toInstant().toEpochMilli();
            notAfterMillis = leaf.getNotAfter().toInstant().toEpochMilli();
            chain = sent;
        } catch (SSLPeerUnverifiedException | IllegalStateException noneOrUnreadable) {
            // The client counts as having no certificate.
        }
    }

    private X509Certificate[] parse() {
        return chain.stream().map(LazyX509Certificate::new).toArray(X509Certificate[]::new);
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
        return !chain.isEmpty();
    }

    /** Returns whether the certificate is within its validity period, which may end while the connection is open. */
    public boolean isCurrent(long epochMillis) {
        return notBeforeMillis <= epochMillis && epochMillis <= notAfterMillis;
    }

    public boolean isTrustedBy(ClientTrust trust, long epochMillis) {
        return epochMillis <= verdicts.computeIfAbsent(trust, first -> first.acceptsUntil(parse()));
    }

    /**
     * Returns the certificate's subject name (RFC 4514). Bytes other than printable ASCII are escaped, so that the name
     * can be sent in an HTTP header.
     */
    public String subject() {
        if (subject == null) {
            byte[] name = parse()[0].getSubjectX500Principal().getName().getBytes(StandardCharsets.UTF_8);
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
            encoded = ":" + Base64.getEncoder().encodeToString(chain.get(0)) + ":";
        }
        return encoded;
    }

    /** Returns the estimated memory that the chain adds to the connection. */
    public int memoryBytes() {
        return memoryPerByte * chain.stream().mapToInt(der -> der.length).sum();
    }

    static int bytes(X509Certificate[] chain) {
        return Arrays.stream(chain)
                .mapToInt(certificate -> der(certificate).length)
                .sum();
    }

    private static byte[] der(Certificate certificate) {
        try {
            return certificate.getEncoded();
        } catch (CertificateEncodingException e) {
            throw new IllegalStateException("cannot encode a parsed certificate", e);
        }
    }
}
