package io.scrimplb.proxy.tls;

import io.netty.handler.codec.quic.BoringSSLContextOption;
import io.netty.handler.codec.quic.QuicSslContext;
import io.netty.handler.codec.quic.QuicSslContextBuilder;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The TLS contexts of one QUIC port, for the certificates that clients get by TCP. A context is made when a client first needs it, and the
 * garbage collector frees it. There is no early data, which an attacker could replay (RFC 8470). Thread-safe.
 *
 * <p>A handshake begins with the context of the default certificate, and moves to another one when the client has named its host. The key
 * exchange and the session tickets stay those of the first context, so all contexts have the same settings.
 */
public final class QuicContexts {
    /** The application protocol of HTTP/3 (RFC 9114, 3.1). */
    public static final String HTTP_3 = "h3";

    private record Cache(CertificateTable table, Map<ServerCertificate, QuicSslContext> contexts) {}

    private final Supplier<CertificateTable> certificates;
    private final Predicate<String> onlyTcp;
    private volatile Cache cache = new Cache(CertificateTable.EMPTY, Map.of());

    /**
     * @param certificates those in force
     * @param onlyTcp whether the handshake for a host has to fail, so that its clients use TCP. The host is empty if none is named
     */
    public QuicContexts(Supplier<CertificateTable> certificates, Predicate<String> onlyTcp) {
        this.certificates = certificates;
        this.onlyTcp = onlyTcp;
    }

    /** The context with which a handshake begins; null if there is no certificate. */
    public @Nullable QuicSslContext first() {
        return context("");
    }

    @SuppressWarnings("NullAway") // Null makes Netty end the handshake.
    private QuicSslContext named(@Nullable String sent) {
        String host = sent == null ? "" : Objects.requireNonNullElse(ClientHelloParser.hostName(sent), "");
        return onlyTcp.test(host) ? null : context(host);
    }

    private @Nullable QuicSslContext context(String host) {
        CertificateTable table = certificates.get();
        // Netty does not tell what the client supports. Whoever speaks QUIC knows elliptic curves.
        ServerCertificate certificate = table.find(ClientHello.ofBrowser(host));
        if (certificate == null) {
            return null;
        }
        Cache present = cache;
        if (present.table != table) {
            present = new Cache(table, new ConcurrentHashMap<>());
            cache = present;
        }
        return present.contexts.computeIfAbsent(certificate, this::create);
    }

    private QuicSslContext create(ServerCertificate certificate) {
        return QuicSslContextBuilder.forServer(SingleKeyManager.factory(certificate.spec()), null)
                .trustManager(new CertificateContextFactory.DeferredTrust())
                .applicationProtocols(HTTP_3)
                .option(BoringSSLContextOption.GROUPS, TlsParameters.GROUPS)
                .earlyData(false)
                .sessionCacheSize(CertificateContextFactory.MAX_SESSIONS)
                .sessionTimeout(TicketKeys.ROTATION.toSeconds())
                .sni(this::named)
                .build();
    }

    /** Forgets the contexts. Their native parts refer to this object, so they would never be collected. */
    public void clear() {
        cache = new Cache(CertificateTable.EMPTY, Map.of());
    }
}
