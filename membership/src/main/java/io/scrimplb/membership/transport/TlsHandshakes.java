package io.scrimplb.membership.transport;

import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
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
 * TLS for the connections between members. The computation runs on threads of its own: those for incoming connections
 * are separate from those for outgoing ones, so that a flood of strangers does not delay this member's own connections.
 * Thread-safe.
 */
final class TlsHandshakes implements AutoCloseable {
    /** Name of the TLS handler in a pipeline. */
    static final String HANDLER = "tls";

    private static final Logger LOG = LoggerFactory.getLogger(TlsHandshakes.class);

    private static final List<String> PROTOCOLS = List.of(ControlCodec.APPLICATION_PROTOCOL);

    private static final int SERVER_THREADS = 2;
    private static final int CLIENT_THREADS = 1;

    /** Handshake steps that may wait for a thread. Beyond that, a handshake fails. */
    private static final int MAX_WAITING = 512;

    private static final long IDLE_SECONDS = 10;
    private static final int MAX_CAUSES = 8;

    private final @Nullable Credentials credentials;
    private final ThreadPoolExecutor serverThreads = threads(SERVER_THREADS);
    private final ThreadPoolExecutor clientThreads = threads(CLIENT_THREADS);

    /**
     * @param credentials null for a cluster without a secret; only {@link #secured}, {@link #certificateFor} and {@link
     *     #close} may be called then
     */
    TlsHandshakes(@Nullable Credentials credentials) {
        this.credentials = credentials;
    }

    /** As {@link Credentials#generation}. */
    int generation() {
        return credentials == null ? 0 : credentials.generation();
    }

    boolean isRevoked(@Nullable VerifiedMember proof) {
        return proof != null && credentials().isRevoked(proof.credential());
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

    /** Whether the cluster has a secret, and its connections use TLS. */
    boolean secured() {
        return credentials != null;
    }

    SslHandler client() {
        return handler(credentials().clientEngine(PROTOCOLS), clientThreads);
    }

    SslHandler server() {
        return server(credentials().serverEngine(PROTOCOLS));
    }

    SslHandler server(SSLEngine engine) {
        return handler(engine, serverThreads);
    }

    VerifiedMember proofOf(SSLSession session) throws TrustException {
        return credentials().proofOf(session);
    }

    /**
     * A new certificate for a member that joined with a token, so that it can reconnect after the token has expired.
     * Null if the member needs none, or if this member cannot sign one.
     *
     * @param proof null in a cluster without a secret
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

    /** Uses a certificate that another member signed for this one, from the next handshake on. */
    void adopt(byte[] certificate) {
        try {
            credentials().adopt(certificate);
        } catch (TrustException e) {
            LOG.debug("ignoring the certificate that a member sent: {}", e.getMessage());
        }
    }

    private static SslHandler handler(SSLEngine engine, Executor threads) {
        SslHandler handler = new SslHandler(engine, threads) {
            /** A step of the handshake may fail after the other side has gone. Netty would log that with its stack trace. */
            @Override
            public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) throws Exception {
                if (!ctx.isRemoved()) {
                    super.exceptionCaught(ctx, cause);
                }
            }
        };
        // Connections limits the time until a connection is open, which includes the handshake.
        handler.setHandshakeTimeoutMillis(0);
        return handler;
    }

    private Credentials credentials() {
        if (credentials == null) {
            throw new IllegalStateException("the cluster has no secret");
        }
        return credentials;
    }

    /** What a failed handshake says about the member that was dialled. */
    static DialResult.Outcome outcomeOf(Throwable failure) {
        Throwable cause = failure;
        for (int i = 0; cause != null && i < MAX_CAUSES; i++) {
            if (cause instanceof TrustException trust) {
                return trust.reason() == TrustException.Reason.OTHER_SECRET
                        ? DialResult.Outcome.OTHER_SECRET
                        : DialResult.Outcome.NOT_A_MEMBER;
            }
            if (cause instanceof RejectedExecutionException) {
                // All threads of this member are busy.
                return DialResult.Outcome.CONNECTED;
            }
            if (refusesCertificate(cause)) {
                // We trusted its certificate, but it did not trust ours: it has another authority.
                return DialResult.Outcome.OTHER_SECRET;
            }
            cause = cause.getCause();
        }
        return DialResult.Outcome.NOT_A_MEMBER;
    }

    /**
     * A failed handshake in a few words for the log. Not the exception's text, which holds what the other side sent.
     */
    static String describe(Throwable failure) {
        Throwable cause = failure;
        for (int i = 0; cause != null && i < MAX_CAUSES; i++) {
            if (cause instanceof TrustException) {
                return ControlCodec.printable(String.valueOf(cause.getMessage()));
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

    /** Whether this is one of the alerts about certificates of RFC 8446, 6.2, as the JDK words them. */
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
