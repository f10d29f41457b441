package io.scrimplb.membership.jgroups;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.membership.Role;
import io.scrimplb.membership.transport.RawPeer;
import java.nio.charset.StandardCharsets;
import org.jgroups.BytesMessage;
import org.jgroups.Message;
import org.junit.jupiter.api.Test;

/** A cluster without a secret accepts anybody in its network, under any number of names. */
class OpenClusterAttackTest extends AttackTest {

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
