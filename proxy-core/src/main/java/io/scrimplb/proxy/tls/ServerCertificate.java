package io.scrimplb.proxy.tls;

import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.NetUtil;
import io.netty.util.ReferenceCountUtil;
import io.scrimplb.proxy.spec.CertificateSpec;
import io.scrimplb.proxy.spec.CertificateValidator;
import java.net.InetAddress;
import java.security.cert.X509Certificate;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A server certificate together with the TLS contexts that present it. The contexts are released when the certificate
 * leaves the configuration, so event loops must not keep a reference for later use. Thread-safe.
 */
public final class ServerCertificate {
    /** How suitable a certificate is for the names that it covers, from best to worst. */
    enum Standing {
        PREFERRED,
        LAST_RESORT,
        /** It has expired, or is not valid yet. */
        INVALID
    }

    private final CertificateSpec spec;
    private final long notBeforeMillis;
    private final long notAfterMillis;
    private final Set<String> names;
    private final Set<InetAddress> addresses;
    private final KeyKind kind;
    private final SslContext context;
    private final Supplier<SslContext> askingFactory;
    private final @Nullable OnDemandCertificates onDemand;
    private final AtomicReference<@Nullable SslContext> asking = new AtomicReference<>();

    /**
     * @param askingFactory lazily creates the TLS context for handshakes that request a client certificate
     * @param onDemand the certificates that are presented instead of this wildcard, or null if the spec has no issuer
     */
    ServerCertificate(
            CertificateSpec spec,
            Set<String> names,
            KeyKind kind,
            SslContext context,
            Supplier<SslContext> askingFactory,
            @Nullable OnDemandCertificates onDemand) {
        this.onDemand = onDemand;
        this.askingFactory = askingFactory;
        this.spec = spec;
        this.notBeforeMillis = spec.chain().get(0).getNotBefore().getTime();
        this.notAfterMillis = spec.chain().get(0).getNotAfter().getTime();
        this.names = names;
        this.addresses = CertificateValidator.addresses(spec.chain().get(0));
        this.kind = kind;
        this.context = context;
    }

    /** Name of the certificate in the spec. */
    public String name() {
        return spec.name();
    }

    /** The server's certificate, without the intermediate ones. */
    public X509Certificate leaf() {
        return spec.chain().get(0);
    }

    /**
     * Returns whether the certificate is valid for a host. A wildcard matches one label (RFC 6125, 6.4).
     *
     * @param host a name or IP address, with IPv6 addresses in brackets
     */
    public boolean isFor(String host) {
        String name = ClientHelloParser.hostName(host);
        InetAddress address = NetUtil.createInetAddressFromIpAddressString(host);
        return name == null
                ? address != null && addresses.contains(address)
                : names.contains(name)
                        || onDemand(name) != null
                        || names.contains("*" + name.substring(Math.max(0, name.indexOf('.'))));
    }

    /** Returns the source of the host's own certificate, or null if none is issued on demand for this host. */
    public @Nullable OnDemandCertificates onDemand(String host) {
        if (onDemand != null) {
            for (String name : names) {
                if (name.startsWith("*.") && host.endsWith(name.substring(1))) {
                    return onDemand;
                }
            }
        }
        return null;
    }

    CertificateSpec spec() {
        return spec;
    }

    /** Names in the certificate, in lower case. Wildcards keep their star. */
    public Set<String> names() {
        return names;
    }

    /** Returns the IP addresses in the certificate. */
    public Set<InetAddress> addresses() {
        return addresses;
    }

    Standing standing(long nowMillis) {
        if (nowMillis < notBeforeMillis || nowMillis >= notAfterMillis) {
            return Standing.INVALID;
        }
        return spec.lastResort() ? Standing.LAST_RESORT : Standing.PREFERRED;
    }

    boolean isCurve() {
        return kind.curve();
    }

    /** Returns whether the client supports this certificate's key type and offers a matching cipher suite. */
    boolean suits(ClientHello hello) {
        return kind.suits(hello);
    }

    SslContext context() {
        return context;
    }

    /**
     * Creates the TLS handler for a client connection. Call this in the same event loop task that looked up the
     * certificate, because a configuration change may release the certificate afterwards.
     */
    public SslHandler newHandler(ByteBufAllocator allocator, boolean asksForCertificate) {
        return (asksForCertificate ? asking() : context).newHandler(allocator);
    }

    private SslContext asking() {
        SslContext known = asking.get();
        if (known != null) {
            return known;
        }
        SslContext created = askingFactory.get();
        SslContext ofOtherLoop = asking.compareAndExchange(null, created);
        if (ofOtherLoop == null) {
            return created;
        }
        ReferenceCountUtil.release(created);
        return ofOtherLoop;
    }

    void release() {
        ReferenceCountUtil.release(context);
        ReferenceCountUtil.release(asking.get());
        if (onDemand != null) {
            onDemand.release();
        }
    }
}
