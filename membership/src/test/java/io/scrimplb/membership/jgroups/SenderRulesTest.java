package io.scrimplb.membership.jgroups;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Named.named;

import io.scrimplb.membership.CredentialRef;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.transport.MemberAddress;
import io.scrimplb.membership.transport.RemoteMember;
import io.scrimplb.membership.transport.SafeMessages;
import io.scrimplb.membership.trust.Grant;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.UUID;
import java.util.stream.Stream;
import org.jgroups.Address;
import org.jgroups.BytesMessage;
import org.jgroups.Header;
import org.jgroups.Message;
import org.jgroups.View;
import org.jgroups.ViewId;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.FD_ALL3;
import org.jgroups.protocols.FRAG2;
import org.jgroups.protocols.FailureDetection.HeartbeatHeader;
import org.jgroups.protocols.FragHeader;
import org.jgroups.protocols.PingHeader;
import org.jgroups.protocols.TCP;
import org.jgroups.protocols.TCPPING;
import org.jgroups.protocols.TpHeader;
import org.jgroups.protocols.pbcast.GMS;
import org.jgroups.protocols.pbcast.GMS.GmsHeader;
import org.jgroups.protocols.pbcast.NAKACK2;
import org.jgroups.protocols.pbcast.NakAckHeader2;
import org.jgroups.protocols.pbcast.STABLE;
import org.jgroups.protocols.pbcast.STABLE.StableHeader;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

final class SenderRulesTest {
    static {
        SafeMessages.install();
    }

    private static final InetSocketAddress AT = new InetSocketAddress("192.0.2.1", 9_999);
    private static final RemoteMember BACKEND = member(1, Role.BACKEND, AT);
    private static final RemoteMember LOAD_BALANCER = member(2, Role.LOAD_BALANCER, AT);
    private static final Address SELF = BACKEND.address();
    private static final Address OTHER = LOAD_BALANCER.address();

    private final SenderRules rules = new SenderRules(Role.LOAD_BALANCER);

    static Stream<Named<Message>> aboutItself() throws IOException {
        return Stream.of(
                named("a search", with(TCPPING.class, new PingHeader(PingHeader.GET_MBRS_REQ))),
                named("a heartbeat", with(FD_ALL3.class, new HeartbeatHeader())),
                named("a request to retransmit", with(NAKACK2.class, NakAckHeader2.createXmitRequestHeader(OTHER))),
                named("a fragment of a payload", with(FRAG2.class, new FragHeader())),
                named(
                        "its progress",
                        with(STABLE.class, new StableHeader(StableHeader.STABLE_GOSSIP, new ViewId(OTHER)))),
                named("its join", with(GMS.class, new GmsHeader(GmsHeader.JOIN_REQ, SELF))),
                named("its leave", with(GMS.class, new GmsHeader(GmsHeader.LEAVE_REQ, SELF))),
                named("its refusal to merge", with(GMS.class, new GmsHeader(GmsHeader.MERGE_RSP))),
                named("a merge of itself", mergeOf(SELF)));
    }

    static Stream<Named<Message>> aboutOthers() throws IOException {
        Address elsewhere =
                member(1, Role.BACKEND, new InetSocketAddress("192.0.2.2", 22)).address();
        Stream<Named<Message>> orders = Stream.of(
                        GmsHeader.VIEW,
                        GmsHeader.JOIN_RSP,
                        GmsHeader.LEAVE_RSP,
                        GmsHeader.MERGE_REQ,
                        GmsHeader.INSTALL_MERGE_VIEW,
                        GmsHeader.CANCEL_MERGE,
                        GmsHeader.GET_DIGEST_REQ,
                        GmsHeader.INSTALL_DIGEST,
                        GmsHeader.JOIN_REQ_WITH_STATE_TRANSFER)
                .map(type -> named(GmsHeader.type2String(type), with(GMS.class, new GmsHeader(type, SELF))));
        return Stream.concat(
                orders,
                Stream.of(
                        named("a search result", with(TCPPING.class, new PingHeader(PingHeader.GET_MBRS_RSP))),
                        named("a multicast", with(NAKACK2.class, NakAckHeader2.createMessageHeader(1))),
                        named("a retransmission", with(NAKACK2.class, NakAckHeader2.createXmitResponseHeader())),
                        named(
                                "a fragment of a message",
                                with(FRAG2.class, new FragHeader().needsDeserialization(true))),
                        named(
                                "everybody's progress",
                                with(STABLE.class, new StableHeader(StableHeader.STABILITY, new ViewId(OTHER)))),
                        named("another protocol", with(TCP.class, new TpHeader("test"))),
                        named("another's join", with(GMS.class, new GmsHeader(GmsHeader.JOIN_REQ, OTHER))),
                        named("another's leave", with(GMS.class, new GmsHeader(GmsHeader.LEAVE_REQ, OTHER))),
                        named("a join elsewhere", with(GMS.class, new GmsHeader(GmsHeader.JOIN_REQ, elsewhere))),
                        named("a merge of another", mergeOf(OTHER)),
                        named("a merge of itself and another", mergeOf(SELF, OTHER)),
                        named("a malformed merge", mergeOf(SELF).setArray(new byte[] {0, 1, 1}, 0, 3)),
                        named(
                                "a view beside a heartbeat",
                                with(GMS.class, new GmsHeader(GmsHeader.VIEW))
                                        .putHeader(
                                                ClassConfigurator.getProtocolId(FD_ALL3.class),
                                                new HeartbeatHeader()))));
    }

    @ParameterizedTest
    @MethodSource("aboutItself")
    void aBackendMaySpeakAboutItselfButOnlyToALoadBalancer(Message message) {
        assertThat(rules.admit(BACKEND, message)).isTrue();
        assertThat(new SenderRules(Role.BACKEND).admit(BACKEND, message)).isFalse();
    }

    @ParameterizedTest
    @MethodSource("aboutOthers")
    void onlyALoadBalancerMaySpeakAboutOthers(Message message) {
        assertThat(rules.admit(BACKEND, message)).isFalse();
        assertThat(rules.admit(LOAD_BALANCER, message)).isTrue();
    }

    @Test
    void theMembersThatABackendNamesInItsSearchAreRemoved() {
        Message search =
                with(TCPPING.class, new PingHeader(PingHeader.GET_MBRS_REQ)).setArray(new byte[9], 0, 9);

        rules.admit(BACKEND, search);

        assertThat(search.getLength()).isZero();
    }

    private static RemoteMember member(int number, Role role, InetSocketAddress at) {
        UUID id = MemberAddress.id(new UUID(0, number), role);
        return new RemoteMember(
                id, role, at, MemberAddress.create(id, role, "one", at), Grant.FULL, CredentialRef.NONE, null);
    }

    private static Message with(Class<?> protocol, Header header) {
        return new BytesMessage().putHeader(ClassConfigurator.getProtocolId(protocol), header);
    }

    private static Message mergeOf(Address... members) throws IOException {
        return ClusterTest.viewMessage(OTHER, new GmsHeader(GmsHeader.MERGE_RSP), View.create(members[0], 1, members));
    }
}
