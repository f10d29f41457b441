package io.scrimplb.membership.transport;

import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.scrimplb.io.UntrustedText;
import io.scrimplb.membership.Applicant;
import io.scrimplb.membership.trust.Credentials;
import io.scrimplb.membership.trust.TrustException;
import io.scrimplb.membership.trust.VerifiedMember;
import java.nio.channels.ClosedChannelException;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Provides TLS for connections between members. Handshake computations run on separate thread pools for incoming and
 * outgoing connections, so that a connection flood cannot delay outgoing connections. Thread-safe.
 */
final class TlsHandshakes implements AutoCloseable {
    /** Name of the TLS handler in a pipeline. */
    static final String HANDLER = "tls";

    private static final Logger log = LoggerFactory.getLogger(TlsHandshakes.class);

    private static final List<String> PROTOCOLS = List.of(ControlCodec.APPLICATION_PROTOCOL);

    private static final int SERVER_THREADS = 2;
    private static final int CLIENT_THREADS = 1;

    /** Maximum number of queued handshake tasks. Handshakes fail when the queue is full. */
    private static final int MAX_WAITING = 512;

    private static final long IDLE_SECONDS = 10;
    private static final int MAX_CAUSES = 8;

    private final @Nullable Credentials credentials;
    private final ThreadPoolExecutor serverThreads = threads(SERVER_THREADS);
    private final ThreadPoolExecutor clientThreads = threads(CLIENT_THREADS);
    private final HandshakeQueue queue = new HandshakeQueue(SERVER_THREADS);

    /**
     * Creates an instance.
     *
     * @param credentials null if the cluster has no secret. The methods that set up or inspect TLS then throw, so check
     *     {@link #secured} first
     */
    TlsHandshakes(@Nullable Credentials credentials) {
        this.credentials = credentials;
    }

    /** Returns {@link Credentials#generation}, or 0 in a cluster without a secret. */
    int generation() {
        return credentials == null ? 0 : credentials.generation();
    }

    boolean isRevoked(@Nullable VerifiedMember proof) {
        return proof != null && credentials().isRevoked(proof.credential());
    }

    boolean isOwn(VerifiedMember proof) {
        return credentials().isOwn(proof.credential());
    }

    Applicant applicantOf(SSLSession session) throws TrustException {
        return credentials().applicantOf(session);
    }

    private static ThreadPoolExecutor threads(int count) {
        ThreadPoolExecutor threads = new ThreadPoolExecutor(
                count,
                count,
                IDLE_SECONDS,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(MAX_WAITING),
                new DefaultThreadFactory("scrimp-handshake", true));
        threads.allowCoreThreadTimeOut(true);
        return threads;
    }

    /** Returns whether the cluster has a secret and therefore uses TLS. */
    boolean secured() {
        return credentials != null;
    }

    SslHandler client() {
        return handler(credentials().clientEngine(PROTOCOLS), clientThreads);
    }

    SslHandler server(Executor computations) {
        return handler(credentials().serverEngine(PROTOCOLS), computations);
    }

    /** Returns the handler that guards the handshake of an incoming connection. */
    IncomingHandshake incoming(IncomingHandshake.TlsChoice choice) {
        return new IncomingHandshake(queue, serverThreads, choice);
    }

    VerifiedMember proofOf(SSLSession session) throws TrustException {
        return credentials().proofOf(session);
    }

    /**
     * Issues a certificate for a member that joined with a token, so that it can reconnect after the token expires.
     * Returns null if the member needs no certificate or this member cannot sign one.
     *
     * @param proof the member's verified identity; null in a cluster without a secret
     */
    byte @Nullable [] certificateFor(@Nullable VerifiedMember proof) {
        Credentials own = credentials;
        return proof != null
                        && own != null
                        && own.canCertify()
                        && own.accepts(proof.authority())
                        && proof.grant().joinsUntil().isPresent()
                        && !proof.grant().isOfMachine()
                ? own.certify(proof)
                : null;
    }

    /** Adopts a certificate issued by another member for use in future handshakes. */
    void adopt(byte[] certificate) {
        try {
            credentials().adopt(certificate);
        } catch (TrustException e) {
            log.debug("ignoring the certificate that a member sent: {}", e.getMessage());
        }
    }

    static SslHandler handler(SSLEngine engine, Executor threads) {
        SslHandler handler = new SslHandler(engine, threads) {
            /**
             * Ignores handshake errors that occur after the peer has disconnected. Netty would otherwise log a stack
             * trace.
             */
            @Override
            public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) throws Exception {
                if (!ctx.isRemoved()) {
                    super.exceptionCaught(ctx, cause);
                }
            }
        };
        // Disable Netty's handshake timeout, because the Connections class enforces its own.
        handler.setHandshakeTimeoutMillis(0);
        return handler;
    }

    private Credentials credentials() {
        if (credentials == null) {
            throw new IllegalStateException("the cluster has no secret");
        }
        return credentials;
    }

    /** Classifies a failed handshake on an outgoing connection. */
    static DialResult.Outcome outcomeOf(Throwable failure) {
        Throwable cause = failure;
        for (int i = 0; cause != null && i < MAX_CAUSES; i++) {
            if (cause instanceof TrustException trust) {
                return trust.reason() == TrustException.Reason.OTHER_SECRET
                        ? DialResult.Outcome.OTHER_SECRET
                        : DialResult.Outcome.NOT_A_MEMBER;
            }
            if (cause instanceof RejectedExecutionException) {
                // The handshake failed because we had no free thread, which is not the peer's fault. All we know about
                // the peer is that it accepted the TCP connection.
                return DialResult.Outcome.CONNECTED;
            }
            if (refusesCertificate(cause)) {
                // The peer rejected our certificate, which means that it trusts a different CA.
                return DialResult.Outcome.OTHER_SECRET;
            }
            cause = cause.getCause();
        }
        return DialResult.Outcome.NOT_A_MEMBER;
    }

    /**
     * Returns a short description of a handshake failure for the log. The exception's message is avoided because it can
     * contain data from the peer.
     */
    static String describe(Throwable failure) {
        Throwable cause = failure;
        for (int i = 0; cause != null && i < MAX_CAUSES; i++) {
            if (cause instanceof TrustException) {
                return UntrustedText.excerpt(String.valueOf(cause.getMessage()), ControlCodec.DETAIL_CHARS);
            }
            if (cause instanceof NotSslRecordException) {
                return "not TLS";
            }
            if (refusesCertificate(cause)) {
                return "it has another cluster-secret";
            }
            if (cause instanceof ClosedChannelException) {
                return "it closed the connection";
            }
            cause = cause.getCause();
        }
        return failure.getClass().getSimpleName();
    }

    /** Returns whether the exception's message indicates one of the certificate alerts of RFC 8446, 6.2. */
    private static boolean refusesCertificate(Throwable cause) {
        if (!(cause instanceof SSLException)) {
            return false;
        }
        String text = String.valueOf(cause.getMessage()).toLowerCase(Locale.ROOT);
        return text.contains("received fatal alert")
                && (text.contains("certificate") || text.contains("unknown_ca") || text.contains("access_denied"));
    }

    @Override
    public void close() {
        serverThreads.shutdownNow();
        clientThreads.shutdownNow();
    }
}
