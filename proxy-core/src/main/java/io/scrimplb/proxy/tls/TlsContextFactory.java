package io.scrimplb.proxy.tls;

import io.netty.handler.ssl.ApplicationProtocolNames;
import io.scrimplb.proxy.spec.EndpointTlsSpec;
import io.scrimplb.proxy.transport.EventLoops;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Creates TLS contexts for client and endpoint connections. Also holds the session ticket keys, and loads the TLS
 * library on first use. Callers must hold the proxy's lock.
 */
public final class TlsContextFactory {
    private static final List<String> HTTP_1 = List.of(ApplicationProtocolNames.HTTP_1_1);
    private static final List<String> HTTP_2_OR_1 =
            List.of(ApplicationProtocolNames.HTTP_2, ApplicationProtocolNames.HTTP_1_1);

    private final List<TlsLibrary> wanted;
    private final TicketKeys tickets = new TicketKeys();
    private @Nullable TlsLibrary engine;
    private @Nullable CertificateContextFactory forClients;

    /** @param wanted the TLS libraries in order of preference, ending with the JDK's */
    public TlsContextFactory(List<TlsLibrary> wanted) {
        this.wanted = wanted;
    }

    /** Application protocols for clients (ALPN), in order of preference. */
    public static List<String> clientProtocols(boolean http2) {
        return http2 ? HTTP_2_OR_1 : HTTP_1;
    }

    /** Returns the TLS library, which is selected on first use. */
    private TlsLibrary engine() {
        TlsLibrary chosen = engine;
        if (chosen == null) {
            chosen = TlsLibrary.choose(wanted);
            engine = chosen;
        }
        return chosen;
    }

    /**
     * Creates the TLS settings of an upstream.
     *
     * @param shared a cache that lets upstreams with the same trusted CAs share TLS contexts; updated by this method
     */
    public EndpointTls forEndpoints(EndpointTlsSpec spec, Map<EndpointTlsSpec, EndpointTlsContexts> shared)
            throws SSLException, GeneralSecurityException {
        EndpointTlsSpec trust = EndpointTlsContexts.trust(spec);
        EndpointTlsContexts contexts = shared.get(trust);
        if (contexts == null) {
            contexts = EndpointTlsContexts.of(trust, engine());
            shared.put(trust, contexts);
        }
        return EndpointTls.of(contexts, spec.serverName());
    }

    /** Returns the factory for the TLS contexts that serve clients, creating it on first use. */
    CertificateContextFactory forClients() {
        CertificateContextFactory created = forClients;
        if (created == null) {
            created = new CertificateContextFactory(engine(), tickets);
            forClients = created;
        }
        return created;
    }

    /**
     * Exports the session ticket keys, so that a process replacing this one can pass them to {@link
     * #inheritTicketKeys}.
     */
    public List<byte[]> ticketKeys() {
        return tickets.export();
    }

    /** Accepts the session tickets issued by another process. Must be called before the first certificate is loaded. */
    public void inheritTicketKeys(List<byte[]> keys) {
        tickets.inherit(keys);
    }

    /** How often to call {@link #rotateTicketKeys}, in milliseconds. */
    public static long rotationMillis() {
        return TicketKeys.ROTATION.toMillis();
    }

    /** Replaces the key that encrypts tickets, for all current certificates. */
    public void rotateTicketKeys(CompiledTls inForce) {
        tickets.rotate();
        for (ServerCertificate certificate : inForce.all()) {
            forClients().renewTicketKeys(certificate.context());
        }
    }

    /**
     * Releases removed certificates once no event loop can still be using them. Event loops do not keep certificates
     * from one task to the next. This method therefore queues a task on every loop, and releases the certificates after
     * all these tasks have run.
     */
    public static void releaseLater(List<ServerCertificate> removed, EventLoops loops) {
        if (!removed.isEmpty()) {
            loops.runAfterEachLoop(() -> removed.forEach(ServerCertificate::release));
        }
    }
}
