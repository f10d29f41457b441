package io.scrimplb.membership.transport;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.scrimplb.membership.Applicant;
import io.scrimplb.membership.CredentialRef;
import io.scrimplb.membership.TrustPort;
import io.scrimplb.membership.trust.EnrollmentClient;
import io.scrimplb.membership.trust.Grant;
import io.scrimplb.membership.trust.TrustException;
import io.scrimplb.membership.trust.VerifiedMember;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import org.jspecify.annotations.Nullable;

/**
 * Handles the control frames of one connection. After the TLS handshake, the side that connected introduces itself and
 * the other one answers; later either may say goodbye. Tells the {@link MemberConnection} the result. On the event
 * loop.
 */
final class ControlHandler extends ChannelInboundHandlerAdapter {
    private final MemberConnection connection;
    private final ConnectionWriter writer;
    private final JoinPolicy policy;
    private final TlsHandshakes handshakes;
    private final @Nullable Tunnels tunnels;
    private final ControlCodec codec;
    private final int generation;
    private boolean begun;

    /** A stranger who asks for a credential; null on other connections, and once it has asked. */
    private @Nullable Applicant applicant;

    /** What the other side proved in the handshake; null before it, and in a cluster without a secret. */
    private @Nullable VerifiedMember proof;

    ControlHandler(
            MemberConnection connection,
            ConnectionWriter writer,
            JoinPolicy policy,
            TlsHandshakes handshakes,
            @Nullable Tunnels tunnels,
            ControlCodec codec) {
        this.connection = connection;
        this.writer = writer;
        this.policy = policy;
        this.handshakes = handshakes;
        this.tunnels = tunnels;
        this.codec = codec;
        this.generation = handshakes.generation();
    }

    @Override
    public void channelActive(ChannelHandlerContext ctx) throws Exception {
        super.channelActive(ctx);
        if (!handshakes.secured()) {
            begin(ctx.channel());
        }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) throws Exception {
        if (event instanceof SslHandshakeCompletionEvent handshake) {
            if (handshake.isSuccess()) {
                handshakeCompleted(ctx);
            } else {
                connection.failed(handshake.cause());
                InetSocketAddress target = connection.target();
                if (target != null && TlsHandshakes.outcomeOf(handshake.cause()) == DialResult.Outcome.OTHER_SECRET) {
                    handshakes.monitor().ifPresent(monitor -> monitor.otherSecretAt(target));
                }
            }
        }
        super.userEventTriggered(ctx, event);
    }

    private void handshakeCompleted(ChannelHandlerContext ctx) {
        SslHandler tls = ctx.pipeline().get(SslHandler.class);
        try {
            if (EnrollmentClient.PROTOCOL.equals(tls.engine().getApplicationProtocol())) {
                applicant = handshakes.applicantOf(tls.engine().getSession());
                return;
            }
            proof = handshakes.proofOf(tls.engine().getSession());
        } catch (TrustException e) {
            connection.failed(e);
            return;
        }
        if (tunnels != null && !connection.relayed() && Tunnels.PROTOCOL.equals(tls.applicationProtocol())) {
            if (handshakes.isRevoked(proof)) {
                connection.bad("a tunnel of a member that is revoked");
            } else {
                tunnels.proved(connection, ctx.channel(), proof);
            }
            return;
        }
        if (!ControlCodec.APPLICATION_PROTOCOL.equals(tls.engine().getApplicationProtocol())) {
            connection.bad("it did not choose the cluster's protocol by ALPN");
            return;
        }
        connection.advance(HandshakeLimit.Stage.PROVED);
        begin(ctx.channel());
    }

    private void begin(Channel channel) {
        if (begun || connection.closed()) {
            return;
        }
        begun = true;
        if (connection.dialled()) {
            writer.send(channel, policy.hello());
        }
    }

    /** A control frame arrived. */
    void received(Channel channel, byte[] content) throws IOException {
        if (applicant != null) {
            enroll(channel, applicant, content);
            return;
        }
        ControlMessage message = codec.decode(content, 0, content.length);
        boolean introducing = begun && !connection.open();
        if (message instanceof ControlMessage.Goodbye && connection.open()) {
            connection.closedByOther();
        } else if (message instanceof ControlMessage.Certificates renewed && connection.open()) {
            handshakes.monitor().ifPresent(monitor -> monitor.shown(connection, renewed.chain()));
        } else if (message instanceof ControlMessage.Hello hello && !connection.dialled() && introducing) {
            hello(channel, hello);
        } else if (message instanceof ControlMessage.Welcome welcome && connection.dialled() && introducing) {
            welcome(welcome);
        } else if (message instanceof ControlMessage.Refused refused && connection.dialled() && introducing) {
            connection.fail(DialResult.refused(refused.reason(), refused.detail()));
        } else {
            throw new BadFrameException("an unexpected control frame");
        }
    }

    /** The connection stays a newcomer, under the limits for strangers. */
    private void enroll(Channel channel, Applicant asking, byte[] request) {
        applicant = null;
        handshakes.monitor().map(TrustMonitor::enrollments).ifPresent(answers -> {
            var unused = answers.apply(asking, request).thenAccept(answer -> writer.sendLast(channel, answer));
        });
    }

    private void opened(ControlMessage.Self other, Grant grant, @Nullable InetAddress remote) {
        VerifiedMember proved = proof;
        connection.opened(
                RemoteMember.of(other, grant, proved == null ? CredentialRef.NONE : proved.credential(), remote));
        if (proved != null && connection.open()) {
            handshakes.monitor().ifPresent(monitor -> monitor.opened(connection, proved, generation));
        }
    }

    private void hello(Channel channel, ControlMessage.Hello hello) {
        if (handshakes.isRevoked(proof)) {
            lockOut(hello.self(), false);
            refuse(RefusalReason.REVOKED, "");
            return;
        }
        JoinPolicy.Decision decision = policy.decide(hello, proof);
        if (decision.refusal() != null) {
            if (decision.refusal() == RefusalReason.TOKEN_EXPIRED) {
                lockOut(hello.self(), true);
            }
            refuse(decision.refusal(), decision.detail());
            return;
        }
        handshakes
                .monitor()
                .ifPresent(monitor -> monitor.lockedOut.accepted(hello.self().name(), remoteText()));
        ControlMessage.Welcome welcome = policy.welcome(hello.versions(), handshakes.certificateFor(proof));
        writer.send(channel, welcome);
        opened(hello.self(), decision.grant(), connection.remote());
    }

    private void lockOut(ControlMessage.Self other, boolean expired) {
        VerifiedMember proved = proof;
        if (proved != null && !connection.relayed()) {
            var machine = new TrustPort.LockedOut(
                    proved.credential(),
                    other.name(),
                    remoteText(),
                    proved.grant().joinsUntil().filter(end -> expired));
            handshakes.monitor().ifPresent(monitor -> monitor.lockedOut.refused(machine, System.nanoTime()));
        }
    }

    private String remoteText() {
        InetAddress remote = connection.remote();
        return remote == null ? "an unknown address" : remote.getHostAddress();
    }

    private void welcome(ControlMessage.Welcome welcome) {
        if (handshakes.isRevoked(proof)) {
            connection.fail(DialResult.of(DialResult.Outcome.CONNECTION_REFUSED));
            return;
        }
        JoinPolicy.Decision decision = policy.decide(welcome, proof);
        if (decision.refusal() != null) {
            connection.report("a member that is not what it says");
            connection.fail(DialResult.refused(decision.refusal(), decision.detail()));
            return;
        }
        byte[] certificate = welcome.certificate();
        if (certificate != null && handshakes.secured()) {
            handshakes.adopt(certificate);
        }
        boolean limited = decision.grant().role().isPresent();
        opened(
                welcome.self(),
                decision.grant(),
                limited && isOfThisHost(connection.remote())
                        ? connection.knownSource(welcome.self().id())
                        : connection.remote());
    }

    /**
     * Whether a dialled address belongs to this host. The member behind it may still run elsewhere: the port may be
     * forwarded, even by this load balancer for an application of a member with a join token. A member that does run on
     * this host also connects from here.
     */
    static boolean isOfThisHost(@Nullable InetAddress dialled) {
        try {
            return dialled == null || dialled.isLoopbackAddress() || NetworkInterface.getByInetAddress(dialled) != null;
        } catch (SocketException e) {
            return true;
        }
    }

    /** Tells the other side why it is refused, and closes the connection. */
    void refuse(RefusalReason reason, String detail) {
        if (!connection.closed()) {
            connection.report("refused: " + reason.label());
            connection.closeAfter(new ControlMessage.Refused(reason, detail));
        }
    }
}
