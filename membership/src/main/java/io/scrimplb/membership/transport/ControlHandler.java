package io.scrimplb.membership.transport;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.membership.Applicant;
import io.scrimplb.membership.CredentialRef;
import io.scrimplb.membership.TrustPort;
import io.scrimplb.membership.trust.EnrollmentClient;
import io.scrimplb.membership.trust.Grant;
import io.scrimplb.membership.trust.TrustException;
import io.scrimplb.membership.trust.VerifiedMember;
import io.scrimplb.seed.address.Gateways;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Drives the life cycle of one connection, and records each step in {@link Connections}. After the TLS handshake, the side that connected
 * introduces itself with a control frame and the other side answers. Later, either side may say goodbye. Runs on the event loop.
 */
final class ControlHandler extends ChannelInboundHandlerAdapter {
    private final MemberConnection connection;
    private final Connections connections;
    private final JoinPolicy policy;
    private final TlsHandshakes handshakes;
    private final Optional<TrustMonitor> trust;
    private final @Nullable Tunnels tunnels;
    private final int generation;
    private boolean begun;

    /**
     * The peer, if it has connected only to request a credential and we are still waiting for its request. Otherwise
     * null.
     */
    private @Nullable Applicant applicant;

    /** The peer's identity from the TLS handshake. Null before the handshake and in a cluster without a secret. */
    private @Nullable VerifiedMember proof;

    ControlHandler(
            MemberConnection connection,
            Connections connections,
            JoinPolicy policy,
            TlsHandshakes handshakes,
            Optional<TrustMonitor> trust,
            @Nullable Tunnels tunnels) {
        this.connection = connection;
        this.connections = connections;
        this.policy = policy;
        this.handshakes = handshakes;
        this.trust = trust;
        this.tunnels = tunnels;
        this.generation = handshakes.generation();
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        connection.attach(ctx.channel());
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        connection.failed(cause);
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        connection.channelClosed();
        connections.closed(connection);
        ctx.fireChannelInactive();
    }

    @Override
    public void channelActive(ChannelHandlerContext ctx) throws Exception {
        InetSocketAddress target = connection.target();
        if (target != null) {
            connections.dials().connected(target);
        }
        super.channelActive(ctx);
        if (!handshakes.secured()) {
            begin();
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
                    trust.ifPresent(monitor -> monitor.reportOtherSecret(target));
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
        if (tunnels != null && TunnelTls.isTunnel(tls)) {
            if (handshakes.isRevoked(proof)) {
                connection.closeForViolation("a revoked member tried to open a tunnel");
            } else {
                tunnels.proved(connection, ctx.channel(), proof);
            }
            return;
        }
        if (!ControlCodec.APPLICATION_PROTOCOL.equals(tls.engine().getApplicationProtocol())) {
            connection.closeForViolation("the peer did not select the cluster protocol with ALPN");
            return;
        }
        connections.advanced(connection, HandshakeLimit.Stage.HANDSHAKE, HandshakeLimit.Stage.PROVED);
        begin();
    }

    private void begin() {
        if (begun || connection.closed()) {
            return;
        }
        begun = true;
        if (connection.dialled()) {
            connection.send(policy.hello());
        }
    }

    /** Handles a control frame. */
    void received(Channel channel, byte[] content) throws IOException {
        if (applicant != null) {
            enroll(channel, applicant, content);
            return;
        }
        ControlMessage message = ControlCodec.decode(content, 0, content.length);
        boolean introducing = begun && !connection.open();
        if (message instanceof ControlMessage.Goodbye && connection.open()) {
            connection.closedByOther();
        } else if (message instanceof ControlMessage.Certificates renewed && connection.open()) {
            trust.ifPresent(monitor -> monitor.recordChain(connection, renewed.chain()));
        } else if (message instanceof ControlMessage.Hello hello && !connection.dialled() && introducing) {
            onHello(channel, hello);
        } else if (message instanceof ControlMessage.Welcome welcome && connection.dialled() && introducing) {
            onWelcome(channel, welcome);
        } else if (message instanceof ControlMessage.Refused refused && connection.dialled() && introducing) {
            connection.fail(new DialResult(refused.reason().outcome(), refused.detail()));
        } else {
            throw new BadFrameException("unexpected control frame");
        }
    }

    /** Handles an enrollment request. The connection remains subject to the limits for unauthenticated connections. */
    private void enroll(Channel channel, Applicant asking, byte[] request) {
        applicant = null;
        trust.map(TrustMonitor::enrollments).ifPresent(answers -> {
            var unused = answers.apply(asking, request)
                    .thenAccept(answer -> connection.writer().sendLast(channel, answer));
        });
    }

    private void opened(Channel channel, ControlMessage.Self other, Grant grant, @Nullable InetAddress remote) {
        VerifiedMember proved = proof;
        connection.opened(
                RemoteMember.of(other, grant, proved == null ? CredentialRef.NONE : proved.credential(), remote));
        if (!connection.open()) {
            return;
        }
        channel.pipeline().remove(ProtocolDetector.class);
        connections.opened(connection);
        connection.writer().sendWaiting(channel, other.id());
        if (proved != null && connection.open()) {
            trust.ifPresent(monitor -> monitor.opened(connection, proved, generation));
        }
    }

    private void onHello(Channel channel, ControlMessage.Hello hello) {
        if (handshakes.isRevoked(proof)) {
            lockOut(hello.self(), false);
            connection.refuse(RefusalReason.REVOKED, "");
            return;
        }
        JoinPolicy.Decision decision = policy.decide(hello, proof);
        if (decision.refusal() != null) {
            if (decision.refusal() == RefusalReason.TOKEN_EXPIRED) {
                lockOut(hello.self(), true);
            }
            connection.refuse(decision.refusal(), decision.detail());
            return;
        }
        trust.ifPresent(monitor -> monitor.lockedOut.accepted(hello.self().name(), remoteText()));
        ControlMessage.Welcome welcome = policy.welcome(hello.versions(), handshakes.certificateFor(proof));
        connection.send(welcome);
        opened(channel, hello.self(), decision.grant(), mayBeRelayed(decision.grant()) ? null : connection.remote());
    }

    /**
     * Returns whether the source address of a member with a token proves nothing. A relay, such as Docker's or an SSH
     * port forward, makes any machine appear to be this host or its gateway, and would give it their ports. Only the
     * backend that shares this load balancer's credential is known to run here.
     */
    private boolean mayBeRelayed(Grant grant) {
        InetAddress remote = connection.remote();
        if (remote == null || proof == null || grant.claims().allowsAddress(remote)) {
            return false;
        }
        return !handshakes.isOwn(proof) && (isOfThisHost(remote) || new Gateways().contains(remote));
    }

    private void lockOut(ControlMessage.Self other, boolean expired) {
        VerifiedMember proved = proof;
        if (proved != null) {
            var machine = new TrustPort.LockedOut(
                    proved.credential(),
                    other.name(),
                    remoteText(),
                    proved.grant().joinsUntil().filter(end -> expired));
            trust.ifPresent(monitor -> monitor.lockedOut.refused(machine, System.nanoTime()));
        }
    }

    private String remoteText() {
        InetAddress remote = connection.remote();
        return remote == null ? "an unknown address" : IpLiteral.toText(remote);
    }

    private void onWelcome(Channel channel, ControlMessage.Welcome welcome) {
        if (handshakes.isRevoked(proof)) {
            connection.fail(DialResult.of(DialResult.Outcome.CONNECTION_REFUSED));
            return;
        }
        JoinPolicy.Decision decision = policy.decide(welcome, proof);
        if (decision.refusal() != null) {
            connection.report("the peer's identity or version was rejected");
            connection.fail(new DialResult(decision.refusal().outcome(), decision.detail()));
            return;
        }
        byte[] certificate = welcome.certificate();
        if (certificate != null && handshakes.secured()) {
            handshakes.adopt(certificate);
        }
        boolean limited = decision.grant().role().isPresent();
        opened(
                channel,
                welcome.self(),
                decision.grant(),
                limited && isOfThisHost(connection.remote())
                        ? knownSource(welcome.self().id())
                        : connection.remote());
    }

    /**
     * Returns whether an address belongs to this host, or true if unsure. The peer may still be
     * on another machine, for example behind an SSH port forward.
     */
    private static boolean isOfThisHost(@Nullable InetAddress address) {
        try {
            return address == null || address.isLoopbackAddress() || NetworkInterface.getByInetAddress(address) != null;
        } catch (SocketException e) {
            return true;
        }
    }

    /**
     * Returns the remote IP address of an existing connection to the member, or null if there is no such
     * connection.
     */
    private @Nullable InetAddress knownSource(UUID member) {
        MemberConnection other = connections.with(member);
        return other == null ? null : other.peer().remote();
    }
}
