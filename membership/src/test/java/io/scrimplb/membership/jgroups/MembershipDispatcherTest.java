package io.scrimplb.membership.jgroups;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.membership.Announcement;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.CredentialRef;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.MembershipEvents;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.TestHeap;
import io.scrimplb.membership.transport.MemberAddress;
import io.scrimplb.membership.transport.RemoteMember;
import io.scrimplb.membership.trust.Grant;
import io.scrimplb.membership.wire.WireLimits;
import java.net.InetSocketAddress;
import java.util.UUID;
import org.jgroups.BytesMessage;
import org.jgroups.JChannel;
import org.jgroups.protocols.SHARED_LOOPBACK;
import org.jgroups.util.ExtendedUUID;
import org.junit.jupiter.api.Test;

final class MembershipDispatcherTest {
    private static final InetSocketAddress AT = new InetSocketAddress("10.0.0.7", 9999);

    private static final MembershipEvents NOBODY = new MembershipEvents() {
        @Override
        public void viewChanged(ClusterView view) {}

        @Override
        public void announced(Member member, Announcement announcement, MemberFacts facts) {}
    };

    /** A message of the maximum size. Copying it fails. */
    private static final class TooHeavy extends BytesMessage {
        @Override
        public boolean hasArray() {
            return true;
        }

        @Override
        public int getLength() {
            return WireLimits.MESSAGE_BYTES;
        }

        @Override
        public byte[] getArray() {
            throw new OutOfMemoryError("as if");
        }
    }

    @Test
    void messagesAreAcceptedAgainAfterAnOutOfMemoryError() throws Exception {
        ExtendedUUID self = MemberAddress.create(UUID.randomUUID(), Role.LOAD_BALANCER, "lb", AT);
        UUID id = UUID.randomUUID();
        ExtendedUUID sender = MemberAddress.create(id, Role.BACKEND, "web", AT);
        RemoteMember peer =
                new RemoteMember(id, Role.BACKEND, AT, sender, Grant.FULL, CredentialRef.NONE, AT.getAddress());
        try (JChannel channel = new JChannel(new SHARED_LOOPBACK());
                MembershipDispatcher dispatcher = new MembershipDispatcher(
                        MemberAddress.decode(self).orElseThrow(),
                        false,
                        NOBODY,
                        view -> {},
                        TestHeap.APPLICATION_BYTES)) {
            dispatcher.attach(channel, address -> false, any -> peer);
            for (int i = 0; i < 10; i++) {
                dispatcher.receive(new TooHeavy().setSrc(sender));
            }

            dispatcher.receive(new BytesMessage(null, new byte[WireLimits.MESSAGE_BYTES]).setSrc(sender));

            assertThat(dispatcher.droppedMessages()).isEqualTo(10);
        }
    }
}
