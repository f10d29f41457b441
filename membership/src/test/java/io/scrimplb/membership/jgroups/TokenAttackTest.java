package io.scrimplb.membership.jgroups;

import static io.scrimplb.testing.Patience.NEVER;
import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.awaitility.Awaitility.await;

import io.scrimplb.membership.Claims;
import io.scrimplb.membership.MembershipSpec;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.transport.MemberAddress;
import io.scrimplb.membership.transport.NettyTransport;
import io.scrimplb.membership.transport.RawPeer;
import io.scrimplb.membership.trust.Credentials;
import io.scrimplb.membership.trust.JoinToken;
import io.scrimplb.membership.trust.TestCredentials;
import io.scrimplb.testing.Part;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.channels.ServerSocketChannel;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jgroups.Address;
import org.jgroups.BytesMessage;
import org.jgroups.EmptyMessage;
import org.jgroups.Event;
import org.jgroups.MergeView;
import org.jgroups.Message;
import org.jgroups.View;
import org.jgroups.ViewId;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.TCP;
import org.jgroups.protocols.TpHeader;
import org.jgroups.protocols.UNICAST3;
import org.jgroups.protocols.VERIFY_SUSPECT2;
import org.jgroups.protocols.pbcast.GMS;
import org.jgroups.protocols.pbcast.GMS.GmsHeader;
import org.jgroups.protocols.pbcast.JoinRsp;
import org.jgroups.protocols.pbcast.NAKACK2;
import org.jgroups.protocols.pbcast.STABLE;
import org.jgroups.protocols.pbcast.STABLE.StableHeader;
import org.jgroups.stack.IpAddress;
import org.jgroups.stack.Protocol;
import org.jgroups.stack.ProtocolStack;
import org.jgroups.util.ByteArrayDataInputStream;
import org.jgroups.util.ByteArrayDataOutputStream;
import org.jgroups.util.Digest;
import org.jgroups.util.ExtendedUUID;
import org.jgroups.util.MergeId;
import org.jgroups.util.Util;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A backend with a join token that tries to exceed its rights. */
class TokenAttackTest extends AttackTest {
    private static final short VIEWS = ClassConfigurator.getProtocolId(GMS.class);

    private Credentials token;

    @BeforeEach
    void start() throws Exception {
        cluster(true);
        token = Credentials.of(JoinToken.create(
                secret, Role.BACKEND, Claims.UNLIMITED, Instant.now().plus(NEVER)));
    }

    private static Address of(Node node) {
        return node.membership().channel().getAddress();
    }

    @Test
    void backendsTokenIsNotAcceptedForALoadBalancer() throws Exception {
        RawPeer claim = attacker(RawPeer.connect(port(lb1), token));
        claim.hello(token, Role.LOAD_BALANCER, "lb-9", "test");

        assertThat(claim.refusal()).isEqualTo("not-granted");
        assertThat(claim.closesPromptly(5_000)).isTrue();
        clusterCarriesOn("a load balancer by a backend's token");
    }

    @Test
    void idOfAnotherMemberIsRefused() throws Exception {
        RawPeer claim = attacker(RawPeer.connect(port(lb1), token));
        // The id of another key, in the role that the token allows.
        claim.hello(TestCredentials.of(secret), Role.BACKEND, "web-1", "test");

        assertThat(claim.refusal()).isEqualTo("not-granted");
    }

    @Test
    void backendCannotClaimTheAddressOfALoadBalancer() throws Exception {
        RawPeer peer = attacker(RawPeer.member(port(coordinator), token, Role.BACKEND, "liar", "test"));
        ExtendedUUID lie = MemberAddress.create(
                new UUID(peer.address().getMostSignificantBits(), peer.address().getLeastSignificantBits()),
                Role.LOAD_BALANCER,
                "lb-0",
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 4_242));
        ExtendedUUID forged = new ExtendedUUID(
                peer.address().getMostSignificantBits(), peer.address().getLeastSignificantBits());
        forged.addContents(lie);
        assertThat(MemberAddress.isLoadBalancer(forged)).isFalse();
        assertThat(MemberAddress.decode(forged)).isEmpty();

        peer.message(new EmptyMessage(of(coordinator))
                .setFlag(Message.Flag.OOB, Message.Flag.NO_RELIABILITY)
                .putHeader(VIEWS, new GmsHeader(GmsHeader.JOIN_REQ, forged)));

        await().until(() -> barred() == 1);
        assertThat(coordinator.told().views)
                .noneMatch(view -> view.member(MemberAddress.id(forged)).isPresent());
    }

    @Test
    @Tag(Part.SLOW)
    void memberWithATokenCannotCoordinateOrRemoveOthers() throws Exception {
        Node hostile = start(spec(Role.BACKEND, "hostile"), token);
        awaitMembers(5, lb1, lb2, web1, web2, hostile);
        connectToBackends(hostile);
        NettyTransport mouth = hostile.membership().channel().getProtocolStack().findProtocol(NettyTransport.class);
        long now = lb1.membership().channel().getView().getViewId().getId();
        View alone = new View(of(hostile), now + 1, List.of(of(hostile), of(web1)));
        long before = barred();
        List<Message> words = new ArrayList<>();
        for (Node target : List.of(lb1, lb2, web1, web2)) {
            for (byte type : new byte[] {
                GmsHeader.VIEW,
                GmsHeader.MERGE_REQ,
                GmsHeader.INSTALL_MERGE_VIEW,
                GmsHeader.CANCEL_MERGE,
                GmsHeader.INSTALL_DIGEST,
                GmsHeader.GET_DIGEST_REQ,
                GmsHeader.LEAVE_RSP
            }) {
                words.add(viewMessage(of(target), new GmsHeader(type).mergeId(MergeId.create(of(hostile))), alone));
            }
            ByteArrayDataOutputStream out = new ByteArrayDataOutputStream(512);
            new JoinRsp(alone, null).writeTo(out);
            words.add(new BytesMessage(of(target))
                    .setArray(out.buffer(), 0, out.position())
                    .putHeader(VIEWS, new GmsHeader(GmsHeader.JOIN_RSP)));
            for (Node victim : List.of(lb1, lb2, web1, web2)) {
                words.add(
                        new EmptyMessage(of(target)).putHeader(VIEWS, new GmsHeader(GmsHeader.LEAVE_REQ, of(victim))));
            }
            words.add(new EmptyMessage(of(target)).putHeader(VIEWS, new GmsHeader(GmsHeader.JOIN_REQ, of(lb2))));
            words.add(new EmptyMessage(of(target))
                    .putHeader(VIEWS, new GmsHeader(GmsHeader.JOIN_REQ_WITH_STATE_TRANSFER, of(hostile))));
        }
        for (Message word : words) {
            mouth.down(word.setSrc(of(hostile)).setFlag(Message.Flag.OOB, Message.Flag.NO_RELIABILITY));
        }

        await().untilAsserted(() -> assertThat(barred() - before).isEqualTo(words.size()));
        clusterCarriesOn("a token member that gives orders");
    }

    /** An honest backend never connects to another backend. */
    private void connectToBackends(Node hostile) {
        for (Node backend : List.of(web1, web2)) {
            hostile.membership()
                    .channel()
                    .getProtocolStack()
                    .getTransport()
                    .down(new EmptyMessage(new IpAddress(port(backend))));
            await().until(() -> backend.membership().stats().hostileMessages() == 1);
        }
    }

    @Test
    @Tag(Part.SLOW)
    void backendCannotBringALoadBalancerIntoTheViewByAMerge() throws Exception {
        Node hostile = start(spec(Role.BACKEND, "hostile"), token);
        awaitMembers(5, lb1, lb2, web1, web2, hostile);
        ExtendedUUID invented = MemberAddress.create(UUID.randomUUID(), Role.LOAD_BALANCER, "invented", port(hostile));
        View forged = View.create(of(hostile), 100, of(hostile), invented);
        ByteArrayDataOutputStream answer = new ByteArrayDataOutputStream(512);
        answer.writeShort(GMS.VIEW_PRESENT | GMS.DIGEST_PRESENT);
        forged.writeTo(answer);
        new Digest(forged.getMembersRaw(), new long[4]).writeTo(answer, false);
        ProtocolStack stack = hostile.membership().channel().getProtocolStack();
        stack.insertProtocol(
                new Protocol() {
                    @Override
                    public Object down(Message message) {
                        if (message.getHeader(VIEWS) instanceof GmsHeader header
                                && header.getType() == GmsHeader.MERGE_RSP) {
                            message.setArray(answer.getBuffer());
                        }
                        return super.down(message);
                    }
                },
                ProtocolStack.Position.BELOW,
                GMS.class);

        stack.<GMS>findProtocol(GMS.class).installView(View.create(of(hostile), 100, of(hostile)));

        await().until(() -> barred() > 0 && coordinator.membership().channel().getView() instanceof MergeView);
        for (Node node : List.of(lb1, lb2, web1, web2)) {
            assertThat(node.told().views)
                    .noneMatch(view -> view.member(MemberAddress.id(invented)).isPresent());
        }
    }

    @Test
    @Tag(Part.SLOW)
    void nobodyConnectsToTheAddressThatABackendAdvertises() throws Exception {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        try (ServerSocketChannel victim = ServerSocketChannel.open().bind(new InetSocketAddress(loopback, 0))) {
            victim.configureBlocking(false);
            Node hostile = start(
                    new MembershipSpec(
                            "test",
                            Role.BACKEND,
                            "hostile",
                            loopback,
                            0,
                            0,
                            loopback,
                            victim.socket().getLocalPort()),
                    token);
            awaitMembers(5, lb1, lb2, web1, web2, hostile);

            crash(hostile);

            awaitMembers(4, lb1, lb2, web1, web2);
            assertThat(victim.accept()).isNull();
        }
    }

    @Test
    void backendMayGossipButNeitherDeclareStabilityNorUseOtherProtocols() throws Exception {
        short stable = ClassConfigurator.getProtocolId(STABLE.class);
        ViewId view = lb1.membership().channel().getView().getViewId();
        Message gossip = new EmptyMessage().putHeader(stable, new StableHeader(StableHeader.STABLE_GOSSIP, view));
        Message stability = new EmptyMessage().putHeader(stable, new StableHeader(StableHeader.STABILITY, view));
        Message unlisted =
                new EmptyMessage().putHeader(ClassConfigurator.getProtocolId(TCP.class), new TpHeader("test"));

        attacker(RawPeer.member(port(lb1), token, Role.BACKEND, "liar", "test")).message(stability);

        await().until(() -> barred() == 1);
        assertThat(SenderRules.admitFromBackend(of(web1), gossip)).isTrue();
        assertThat(SenderRules.admitFromBackend(of(web1), unlisted)).isFalse();
    }

    @Test
    void memberOfTheViewIsDialledAtTheAddressInTheView() throws Exception {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        try (var real = new ServerSocket(0, 1, loopback)) {
            real.setSoTimeout(PATIENCE_MILLIS);
            UUID id = UUID.randomUUID();
            Address viewed = MemberAddress.create(
                    id, Role.LOAD_BALANCER, "lb-3", new InetSocketAddress(loopback, real.getLocalPort()));
            Address forged = MemberAddress.create(id, Role.LOAD_BALANCER, "lb-3", new InetSocketAddress(loopback, 1));
            Protocol transport = web1.membership().channel().getProtocolStack().getTransport();
            transport.down(new Event(Event.TMP_VIEW, View.create(of(lb1), 100, of(lb1), viewed)));

            transport.down(new EmptyMessage(forged));

            assertThatNoException().isThrownBy(() -> real.accept().close());
        }
    }

    @Test
    void ownRetransmissionRequestsStayWithinWhatPeersAccept() {
        ProtocolStack stack = lb1.membership().channel().getProtocolStack();

        assertThat(stack.<NAKACK2>findProtocol(NAKACK2.class).getMaxXmitReqSize())
                .isBetween(1, 1_024);
        assertThat(stack.<UNICAST3>findProtocol(UNICAST3.class).getMaxXmitReqSize())
                .isBetween(1, 1_024);
    }

    private long barred() {
        return List.of(lb1, lb2, web1, web2).stream()
                .mapToLong(node -> node.membership().stats().hostileMessages())
                .sum();
    }

    @Test
    @Tag(Part.SLOW)
    void messagesInAnotherMembersNameCloseTheConnection() throws Exception {
        short verify = ClassConfigurator.getProtocolId(VERIFY_SUSPECT2.class);
        VERIFY_SUSPECT2.VerifyHeader alive = new VERIFY_SUSPECT2.VerifyHeader();
        ByteArrayDataOutputStream out = new ByteArrayDataOutputStream(128);
        out.writeShort(2);
        Util.writeAddress(of(web1), out);
        alive.readFrom(new ByteArrayDataInputStream(out.buffer(), 0, out.position()));
        RawPeer alibi = attacker(RawPeer.member(port(lb1), token, Role.BACKEND, "alibi", "test"));
        alibi.message(new EmptyMessage(of(lb1)).putHeader(verify, alive));
        assertThat(alibi.closesPromptly(5_000)).as("an alibi for another").isTrue();

        RawPeer forger = attacker(RawPeer.member(port(lb1), token, Role.BACKEND, "forger", "test"));
        ByteArrayDataOutputStream frame = new ByteArrayDataOutputStream(256);
        frame.writeByte(0);
        frame.writeShort(Message.BYTES_MSG);
        new BytesMessage(null, "{\"v\":1,\"type\":\"query\",\"known\":-1}".getBytes(StandardCharsets.UTF_8))
                .setSrc(of(lb2))
                .writeTo(frame);
        byte[] content = new byte[frame.position()];
        System.arraycopy(frame.buffer(), 0, content, 0, content.length);
        forger.message(content);
        assertThat(forger.closesPromptly(5_000)).as("a message with a sender").isTrue();
        await().until(() -> lb1.membership().stats().refusedFrames() >= 2);
        clusterCarriesOn("words in another's name");
    }

    @Test
    @Tag(Part.SLOW)
    void memberWithATokenIsNotBelievedAboutOthers() throws Exception {
        Node hostile = start(spec(Role.BACKEND, "hostile"), token);
        awaitMembers(5, lb1, lb2, web1, web2, hostile);
        connectToBackends(hostile);
        String applications = "\"revision\":99,\"text\":\"evil\"";
        String knowledge = "{\"v\":1,\"type\":\"knowledge\",\"member\":\"" + web1.id() + "\"," + applications + "}";
        String query = "{\"v\":1,\"type\":\"query\",\"known\":-1}";
        for (Node target : List.of(lb1, lb2, web1, web2)) {
            for (String text : List.of(knowledge, query)) {
                hostile.membership()
                        .channel()
                        .send(new BytesMessage(of(target), text.getBytes(StandardCharsets.UTF_8)));
            }
        }
        for (Node target : List.of(lb1, lb2, web1, web2)) {
            int refused = target == web1 || target == web2 ? 3 : 2;
            await().until(() -> target.membership().stats().hostileMessages() >= refused);
        }
        assertThat(lb1.told().announced.get(web1.id()).text()).isEqualTo("blog");
        await().during(Duration.ofMillis(300))
                .until(() -> hostile.told().announced.isEmpty());
        clusterCarriesOn("knowledge and queries of a token member");
    }
}
