package io.scrimplb.proxy.tls;

import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.codec.quic.QuicSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.scrimplb.proxy.spec.CertificateSpec;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The certificates that a wildcard's {@link CertificateSpec#issuer} has issued during handshakes. Clients choose the
 * names, so both the rate and the cache are limited. A TCP handshake waits while a background thread issues its
 * certificate. Netty cannot suspend a QUIC handshake while it selects the context, so a name that is first requested
 * over QUIC is signed on the event loop. The lock is never held while signing.
 *
 * <p>Thread-safe. Handlers are created under the lock, so that another loop cannot release their context too early. An
 * existing handler keeps its context alive.
 */
public final class OnDemandCertificates {
    /** Maximum number of cached certificates. The least recently used is dropped, and issued again when needed. */
    static final int MAX_CACHED = 128;

    /** Session cache size per certificate, at about 1 KiB per session. */
    static final int MAX_SESSIONS = 8;

    /** The period to which the following limits apply. */
    static final Duration PERIOD = Duration.ofSeconds(10);

    /** Maximum number of certificates issued per period. */
    static final int MAX_ISSUED = 400;

    /** Maximum number of certificates issued per period for one client. */
    static final int MAX_ISSUED_PER_CLIENT = 50;

    /** Maximum number of certificates issued per period for QUIC handshakes, whose source addresses may be forged. */
    static final int MAX_ISSUED_FOR_QUIC = MAX_ISSUED / 2;

    /** A client has separate shares for TCP and QUIC, so that forged datagrams cannot use up its share for TCP. */
    private record Client(long key, boolean quic) {}

    /** A certificate and its contexts, which are created on first use. */
    private static final class Issued {
        final CertificateSpec spec;

        /** The contexts for TCP, keyed by whether they request a client certificate. */
        final Map<Boolean, SslContext> tcp = new HashMap<>();

        volatile @Nullable QuicSslContext quic;

        Issued(CertificateSpec spec) {
            this.spec = spec;
        }

        void release() {
            tcp.values().forEach(ReferenceCountUtil::release);
        }
    }

    private final Function<String, CertificateSpec> issuer;
    private final CertificateContextFactory contexts;
    private final List<String> protocols;
    private final LongSupplier nanoTime;
    private final Map<String, Issued> cache = new LinkedHashMap<>(16, 0.75f, true);
    private final Map<Client, Integer> issuedByClient = new HashMap<>();
    private final Map<String, CompletableFuture<Void>> pending = new HashMap<>();

    /** Has one thread, which ends when it is idle, and at most {@link #MAX_ISSUED} tasks. */
    private final Executor background = new ThreadPoolExecutor(
            0,
            1,
            PERIOD.toSeconds(),
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            new DefaultThreadFactory("certificate-issuer", true));

    private boolean released;
    private int issuedInPeriod;
    private int issuedForQuic;
    private long periodStartNanos;

    OnDemandCertificates(
            Function<String, CertificateSpec> issuer,
            CertificateContextFactory contexts,
            List<String> protocols,
            LongSupplier nanoTime) {
        this.issuer = issuer;
        this.contexts = contexts;
        this.protocols = protocols;
        this.nanoTime = nanoTime;
        this.periodStartNanos = nanoTime.getAsLong();
    }

    /** Creates the TLS handler for a client connection, or returns null if {@link #issue} must be called first. */
    public synchronized @Nullable SslHandler newHandler(
            String host, ByteBufAllocator allocator, boolean asksForCertificate) {
        Issued issued = cache.get(host);
        return issued == null ? null : tcpContext(issued, asksForCertificate).newHandler(allocator);
    }

    /**
     * Issues a certificate in the background. Concurrent handshakes for the same host share the work.
     *
     * @param client the key of the client's IPv4 address or IPv6 network
     * @return a future that completes once the certificate is cached, or null if a limit prevents issuing it
     */
    public synchronized @Nullable CompletableFuture<Void> issue(String host, long client, boolean asksForCertificate) {
        if (cache.containsKey(host)) {
            return CompletableFuture.completedFuture(null);
        }
        if (!pending.containsKey(host) && pending.size() < MAX_ISSUED && admit(new Client(client, false))) {
            pending.put(host, CompletableFuture.runAsync(() -> issueForTcp(host, asksForCertificate), background));
        }
        return pending.get(host);
    }

    private void issueForTcp(String host, boolean asksForCertificate) {
        try {
            Issued issued = new Issued(issuer.apply(host));
            tcpContext(issued, asksForCertificate);
            store(host, issued);
        } finally {
            synchronized (this) {
                pending.remove(host);
            }
        }
    }

    private SslContext tcpContext(Issued issued, boolean asksForCertificate) {
        return issued.tcp.computeIfAbsent(
                asksForCertificate,
                asks -> asks
                        ? contexts.askingContext(issued.spec, protocols)
                        : contexts.onDemandContext(issued.spec, protocols));
    }

    /** Returns the context for a QUIC handshake, or null if a limit prevents issuing the certificate. */
    @Nullable
    QuicSslContext quicContext(String host, long client) {
        Issued issued;
        synchronized (this) {
            issued = cache.get(host);
            if (issued == null && !admit(new Client(client, true))) {
                return null;
            }
        }
        if (issued == null) {
            issued = new Issued(issuer.apply(host));
            store(host, issued);
        }
        // If two loops both create a context, the garbage collector frees the spare one.
        if (issued.quic == null) {
            issued.quic = QuicContexts.builder(issued.spec).build();
        }
        return issued.quic;
    }

    private synchronized void store(String host, Issued issued) {
        if (released || cache.putIfAbsent(host, issued) != null) {
            issued.release();
        } else if (cache.size() > MAX_CACHED) {
            var oldestFirst = cache.values().iterator();
            oldestFirst.next().release();
            oldestFirst.remove();
        }
    }

    private boolean admit(Client client) {
        long now = nanoTime.getAsLong();
        if (now - periodStartNanos >= PERIOD.toNanos()) {
            periodStartNanos = now;
            issuedInPeriod = 0;
            issuedForQuic = 0;
            issuedByClient.clear();
        }
        if (issuedInPeriod >= MAX_ISSUED
                || (client.quic() && issuedForQuic >= MAX_ISSUED_FOR_QUIC)
                || issuedByClient.getOrDefault(client, 0) >= MAX_ISSUED_PER_CLIENT) {
            return false;
        }
        issuedInPeriod++;
        issuedForQuic += client.quic() ? 1 : 0;
        issuedByClient.merge(client, 1, Integer::sum);
        return true;
    }

    synchronized void release() {
        released = true;
        cache.values().forEach(Issued::release);
        cache.clear();
    }
}
