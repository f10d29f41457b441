package io.scrimplb.proxy.tls;

import io.netty.handler.codec.quic.BoringSSLContextOption;
import io.netty.handler.codec.quic.QuicSslContext;
import io.netty.handler.codec.quic.QuicSslContextBuilder;
import io.scrimplb.proxy.spec.CertificateSpec;
import java.net.InetAddress;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The TLS contexts of a QUIC port, one per certificate. QUIC uses the same certificates as TCP. Contexts are created on
 * first use and freed on garbage collection. Early data is disabled because it can be replayed (RFC 8470). Thread-safe.
 *
 * <p>A handshake starts with the context for its local address, and switches to another once the client has named a
 * host. The switch changes the certificate, but not the settings for key exchange and session tickets. All contexts
 * must therefore have the same settings.
 */
public final class QuicContexts {
    /** The application protocol of HTTP/3 (RFC 9114, 3.1). */
    public static final String HTTP_3 = "h3";

    private record Cache(CertificateTable table, Map<ServerCertificate, QuicSslContext> contexts) {}

    /** The client whose handshake this thread is reading. Netty passes only the host name to the SNI callback. */
    private static final ThreadLocal<Long> CLIENT = ThreadLocal.withInitial(() -> 0L);

    private final Supplier<CertificateTable> certificates;
    private final Predicate<String> onlyTcp;
    private volatile Cache cache = new Cache(CertificateTable.EMPTY, Map.of());

    /**
     * @param certificates supplies the current certificates
     * @param onlyTcp tests whether a host must be served over TCP only. QUIC handshakes for such a host fail, so that
     *     clients fall back to TCP. The argument is empty if the client named no host
     */
    public QuicContexts(Supplier<CertificateTable> certificates, Predicate<String> onlyTcp) {
        this.certificates = certificates;
        this.onlyTcp = onlyTcp;
    }

    /**
     * Returns the TLS context for a client that names no host, or null if there is no certificate. Every handshake
     * uses this context until the server name is known.
     *
     * @param local the address to which the client connected
     */
    public @Nullable QuicSslContext first(InetAddress local) {
        return context("", local);
    }

    /**
     * Records the sender of a handshake packet. Call it on the event loop before passing the packet to the codec.
     *
     * @param client the key of the sender's IPv4 address or IPv6 network
     */
    public static void setCurrentClient(long client) {
        CLIENT.set(client);
    }

    @SuppressWarnings("NullAway") // Null makes Netty end the handshake.
    private QuicSslContext named(@Nullable String sent, ServerCertificate initial) {
        String host = sent == null ? "" : Objects.requireNonNullElse(ClientHelloParser.hostName(sent), "");
        if (onlyTcp.test(host)) {
            return null;
        }
        // Without a valid name, keep the certificate that was chosen for the local address.
        return host.isEmpty() ? context(certificates.get(), initial) : context(host, null);
    }

    private @Nullable QuicSslContext context(String host, @Nullable InetAddress local) {
        CertificateTable table = certificates.get();
        // The choice of certificate depends on the algorithms in the ClientHello, which Netty does not expose for QUIC.
        // Assume those of a typical browser. That is safe, because every QUIC client supports EC certificates.
        ServerCertificate certificate = table.find(ClientHello.ofBrowser(host), local);
        if (certificate == null) {
            return null;
        }
        OnDemandCertificates onDemand = certificate.onDemand(host);
        return onDemand == null ? context(table, certificate) : onDemand.quicContext(host, CLIENT.get());
    }

    private QuicSslContext context(CertificateTable table, ServerCertificate certificate) {
        Cache present = cache;
        if (present.table != table) {
            present = new Cache(table, new ConcurrentHashMap<>());
            cache = present;
        }
        return present.contexts.computeIfAbsent(certificate, this::create);
    }

    private QuicSslContext create(ServerCertificate certificate) {
        return builder(certificate.spec()).sni(sent -> named(sent, certificate)).build();
    }

    static QuicSslContextBuilder builder(CertificateSpec certificate) {
        return QuicSslContextBuilder.forServer(SingleKeyManager.factory(certificate), null)
                .trustManager(new CertificateContextFactory.DeferredTrust())
                .applicationProtocols(HTTP_3)
                .option(BoringSSLContextOption.GROUPS, TlsParameters.GROUPS)
                .earlyData(false)
                .sessionCacheSize(CertificateContextFactory.MAX_SESSIONS)
                .sessionTimeout(TicketKeys.ROTATION.toSeconds());
    }

    /**
     * Drops the cached contexts so that they can be garbage collected. Each context refers back to this object from
     * native code, which forms a cycle that the collector cannot free.
     */
    public void clear() {
        cache = new Cache(CertificateTable.EMPTY, Map.of());
    }
}
