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
 * What a client has answered when it was asked for a certificate. The handshake has only proven that the client has the key. Whether
 * the certificate is trusted depends on the application, so each request has to ask {@link #isTrustedBy}. One for each connection; not
 * thread-safe.
 */
public final class ClientCertificate {
    /** Certificates that a client may send. A handshake with more fails. */
    static final int MAX_CHAIN = 5;

    /** The same for their size. */
    static final int MAX_CHAIN_BYTES = 16 * 1024;

    /** Bytes of memory for each byte of the chain: the engine's copies, the parsed form and the header. */
    private static final int MEMORY_PER_BYTE = 8;

    private static final X509Certificate[] NONE = {};

    private final @Nullable String serverName;
    private final X509Certificate[] chain;

    /** Until when each trusts it. A path is validated once for a connection. */
    private final Map<ClientTrust, Long> verdicts = new WeakHashMap<>(2);

    private @Nullable String subject;
    private @Nullable String encoded;

    /**
     * @param serverName as in {@link ClientHello}
     * @param session after the handshake
     */
    public ClientCertificate(@Nullable String serverName, SSLSession session) {
        this.serverName = serverName;
        this.chain = chain(session);
    }

    private static X509Certificate[] chain(SSLSession session) {
        try {
            Certificate[] sent = session.getPeerCertificates();
            // BoringSSL accepts certificates that the JDK cannot read. Netty parses one when it is first used.
            var unused = sent[0].getPublicKey();
            return Arrays.copyOf(sent, sent.length, X509Certificate[].class);
        } catch (SSLPeerUnverifiedException | IllegalStateException noneOrUnreadable) {
            return NONE;
        }
    }

    /** Whether the client has chosen its answer for this host, and not for another one that shares the connection. */
    public boolean isFor(String host) {
        return serverName == null || serverName.equalsIgnoreCase(host);
    }

    /** Whether the client has sent a certificate. The following methods need one. */
    public boolean isPresent() {
        return chain.length > 0;
    }

    /** Whether it is within its period of validity, which may end while the connection is open. */
    public boolean isCurrent(long epochMillis) {
        return chain[0].getNotBefore().toInstant().toEpochMilli() <= epochMillis
                && epochMillis <= chain[0].getNotAfter().toInstant().toEpochMilli();
    }

    public boolean isTrustedBy(ClientTrust trust, long epochMillis) {
        return epochMillis <= verdicts.computeIfAbsent(trust, first -> first.acceptsUntil(chain));
    }

    /** The distinguished name (RFC 4514), with all bytes that are not visible ASCII escaped. */
    public String subject() {
        if (subject == null) {
            byte[] name = chain[0].getSubjectX500Principal().getName().getBytes(StandardCharsets.UTF_8);
            StringBuilder text = new StringBuilder();
            boolean escaped = false;
            for (int i = 0; i < name.length; i++) {
                byte b = name[i];
                // A header cannot end with a space.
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

    /** The certificate as a byte sequence of a structured field (RFC 9440, 2.1). */
    public String encoded() {
        if (encoded == null) {
            encoded = ":" + Base64.getEncoder().encodeToString(der(chain[0])) + ":";
        }
        return encoded;
    }

    /** What it costs the connection. */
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
