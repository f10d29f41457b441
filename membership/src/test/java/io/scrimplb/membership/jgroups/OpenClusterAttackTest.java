package io.scrimplb.membership.jgroups;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.membership.Role;
import io.scrimplb.membership.transport.RawPeer;
import io.scrimplb.testing.Part;
import java.nio.charset.StandardCharsets;
import org.jgroups.BytesMessage;
import org.jgroups.Message;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.UNICAST3;
import org.jgroups.protocols.UnicastHeader3;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A cluster without a secret accepts anybody in its network, under any number of names. */
class OpenClusterAttackTest extends AttackTest {
    private static final short UNICAST = ClassConfigurator.getProtocolId(UNICAST3.class);

    @Test
    @Tag(Part.FLOODS)
    void stateOfConnectionsThatNeverJoinIsRemoved() throws Exception {
        cluster(false);
        BoundedUnicast unicast = lb1.membership().channel().getProtocolStack().findProtocol(BoundedUnicast.class);
        for (int i = 0; i < 600; i++) {
            RawPeer peer = insider(lb1, Role.BACKEND, "one-of-many");
            peer.message(new BytesMessage(lb1.membership().channel().getAddress(), new byte[2_000])
                    .putHeader(UNICAST, UnicastHeader3.createDataHeader(1, (short) 1, i % 2 == 0)));
            peer.flushed();
            if (i % 3 != 0) {
                peer.close();
            }
        }
        clusterCarriesOn("600 names");
        attackers.forEach(RawPeer::close);

        // The cluster's members have some, which come and go.
        await().atMost(LIMIT).until(() -> unicast.getNumReceiveConnections() < 20);
    }

    @Test
    void messagesOfNonMembersAreIgnored() throws Exception {
        cluster(false);
        long ignored = lb1.membership().stats().ignoredMessages();
        RawPeer peer = insider(lb1, Role.LOAD_BALANCER, "stranger");
        peer.message(new BytesMessage(
                        lb1.membership().channel().getAddress(),
                        "{\"v\":1,\"type\":\"query\",\"known\":-1}".getBytes(StandardCharsets.UTF_8))
                .setFlag(Message.Flag.NO_RELIABILITY)
                .setFlag(Message.Flag.OOB));

        await().until(() -> lb1.membership().stats().ignoredMessages() == ignored + 1);
        assertThat(lb1.told().troubles).isEmpty();
        clusterCarriesOn("messages of non-members");
    }
}
