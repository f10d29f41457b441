package io.scrimplb.membership.transport;

import io.scrimplb.membership.Member;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.jgroups.Address;
import org.jgroups.Event;
import org.jgroups.Message;
import org.jgroups.PhysicalAddress;
import org.jgroups.View;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.FD_ALL3;
import org.jgroups.protocols.TCP;
import org.jgroups.protocols.TP;
import org.jgroups.protocols.UNICAST3;
import org.jgroups.protocols.VERIFY_SUSPECT2;
import org.jgroups.stack.DiagnosticsHandler;
import org.jgroups.stack.IpAddress;
import org.jgroups.util.MaxOneThreadPerSender;
import org.jgroups.util.MessageBatch;
import org.jspecify.annotations.Nullable;

/**
 * Carries JGroups messages over the connections of a {@link MemberNetwork}. See {@link MessageCodec} for the format.
 *
 * <p>JGroups normally asks the cluster for a member's IP address, and an attacker could give a false answer. We avoid
 * that lookup by making the IP address and port part of each member's JGroups address.
 */
public final class NettyTransport extends TP {
    /** Decides which messages JGroups gets to see. */
    public interface Gate {
        /** Returns whether the sender is allowed to send this message. Called on the event loop; must not block. */
        boolean accepts(RemoteMember from, Message message);

        /** Returns whether the member is currently suspected. Called on the event loop; must not block. */
        boolean suspects(RemoteMember member);

        /** Called after a view has been installed. */
        void viewChanged(View view);

        /** Called on the event loop when a connection opens, possibly from a new address. Must not block. */
        void connected(RemoteMember member);
    }

    /** Delay before a disconnected member's state is discarded, so that its last messages can be processed. */
    private static final long FORGET_MILLIS = 2_000;

    /** Update interval of JGroups' coarse clock, which is used only for timeouts of several minutes. */
    private static final long CLOCK_MILLIS = 10_000;

    private static final short HEARTBEAT_ID = ClassConfigurator.getProtocolId(FD_ALL3.class);

    private final MemberNetwork network;
    private final Gate gate;
    private final ReceiveBudget budget = new ReceiveBudget(System::nanoTime);
    private final LongAdder overflowed = new LongAdder();
    private final Map<UUID, InetSocketAddress> viewed = new ConcurrentHashMap<>();
    private volatile List<InetSocketAddress> otherBackends = List.of();
    private volatile boolean started;

    public NettyTransport(MemberNetwork network, Gate gate) {
        this.network = network;
        this.gate = gate;
        setId(ClassConfigurator.getProtocolId(TCP.class));
        setBundler(new MessageCodec.Writer());
        time_service_interval = CLOCK_MILLIS;
        bind_port = network.advertised().getPort();
        bind_addr = network.advertised().getAddress();
    }

    /** Disables the diagnostics handler, which would open an unauthenticated multicast socket. */
    @Override
    public DiagnosticsHandler createDiagnosticsHandler() {
        return super.createDiagnosticsHandler().setEnabled(false);
    }

    @Override
    public boolean supportsMulticasting() {
        return false;
    }

    @Override
    protected PhysicalAddress getPhysicalAddress() {
        return new IpAddress(network.advertised());
    }

    @Override
    public void start() throws Exception {
        super.start();
        started = true;
        network.attach(new InboundEvents());
    }

    @Override
    public void stop() {
        started = false;
        network.attach(null);
        super.stop();
    }

    @Override
    protected void handleConnect() {
        // Omit the cluster name from messages. The name was already checked in the connection handshake.
        header = null;
    }

    @Override
    public Object down(Event event) {
        Object result = super.down(event);
        if (event.getType() == Event.VIEW_CHANGE || event.getType() == Event.TMP_VIEW) {
            View next = event.arg();
            viewChanged(next, event.getType() == Event.VIEW_CHANGE);
        }
        return result;
    }

    @Override
    public void sendUnicast(PhysicalAddress to, byte[] data, int offset, int length) {
        if (to instanceof IpAddress at) {
            network.send(null, new InetSocketAddress(at.getIpAddress(), at.getPort()), data, offset, length);
        }
    }

    @Override
    protected void sendTo(Address to, byte[] data, int offset, int length) throws Exception {
        InetSocketAddress address = networkAddress(to);
        if (address != null && to instanceof org.jgroups.util.UUID id) {
            network.send(MemberAddress.uuid(id), address, data, offset, length);
        } else {
            super.sendTo(to, data, offset, length);
        }
    }

    @Override
    protected void sendToAll(byte[] data, int offset, int length) throws Exception {
        Collection<Address> all;
        synchronized (members) {
            all = new ArrayList<>(members);
        }
        for (Address member : all) {
            if (!member.equals(local_addr)) {
                sendTo(member, data, offset, length);
            }
        }
    }

    /**
     * Returns whether a member that just disconnected might still be reachable through another member. May be called on
     * any thread.
     */
    public boolean awaitsRelay(Address member) {
        return viewed.size() > 2 && network.awaitsRelay(member);
    }

    /** Returns the number of messages dropped because the receive queue was full. May be called on any thread. */
    public long overflowedMessages() {
        return overflowed.sum();
    }

    @Override
    public void passMessageUp(Message message, boolean matchCluster, boolean multicast, boolean discardOwn) {
        Address from = message.getSrc();
        int bytes = SafeMessages.payloadBytes(message);
        boolean urgent = message.isFlagSet(Message.Flag.OOB);
        try {
            super.passMessageUp(message, matchCluster, multicast, discardOwn);
        } finally {
            done(from, bytes);
            if (urgent && from instanceof org.jgroups.util.UUID id && !from.equals(local_addr)) {
                budget.leaveUrgent(MemberAddress.uuid(id));
            }
        }
    }

    @Override
    public void passBatchUp(MessageBatch batch, boolean matchCluster, boolean discardOwn) {
        Address from = batch.sender();
        // Record the sizes now, because the protocols remove messages from the batch.
        int[] bytes = batch.stream().mapToInt(SafeMessages::payloadBytes).toArray();
        try {
            super.passBatchUp(batch, matchCluster, discardOwn);
        } finally {
            for (int each : bytes) {
                done(from, each);
            }
        }
    }

    private void done(@Nullable Address from, int bytes) {
        if (from instanceof org.jgroups.util.UUID id && !from.equals(local_addr)) {
            budget.leave(MemberAddress.uuid(id), bytes);
        }
    }

    private void viewChanged(View view, boolean settled) {
        Map<UUID, InetSocketAddress> now = new HashMap<>();
        List<InetSocketAddress> backends = new ArrayList<>();
        for (Address member : view.getMembers()) {
            InetSocketAddress at = networkAddress(member);
            if (at != null && member instanceof org.jgroups.util.UUID id) {
                // Add the address to JGroups' cache, where the other protocols look it up.
                addPhysicalAddressToCache(member, new IpAddress(at));
                now.put(MemberAddress.uuid(id), at);
                if (!MemberAddress.isLoadBalancer(member) && !member.equals(local_addr)) {
                    backends.add(at);
                }
            }
        }
        viewed.putAll(now);
        otherBackends = backends;
        if (settled) {
            List<UUID> gone = new ArrayList<>(viewed.keySet());
            gone.removeAll(now.keySet());
            gone.forEach(viewed::remove);
            network.left(gone);
            gate.viewChanged(view);
        }
    }

    private static @Nullable InetSocketAddress networkAddress(Address member) {
        return MemberAddress.decode(member).map(Member::address).orElse(null);
    }

    private final class InboundEvents implements Connections.Events {
        @Override
        public void received(RemoteMember from, byte[] frame) throws IOException {
            Message message = MessageCodec.read(from, frame);
            message.setSrc(from.address());
            if (!started || local_addr == null) {
                return;
            }
            message.setDest(MessageCodec.isMulticast(frame) ? null : local_addr);
            if (!gate.accepts(from, message)) {
                return;
            }
            if (message.getNumHeaders() == 1
                    && message.getHeader(HEARTBEAT_ID) != null
                    && !message.hasPayload()
                    && !gate.suspects(from)) {
                // Handle the heartbeat on the event loop, to avoid waking another thread. A heartbeat from a suspected
                // member takes the slow path, because clearing the suspicion could block.
                up_prot.up(message);
                return;
            }
            int bytes = SafeMessages.payloadBytes(message);
            if (!budget.enter(from.id(), from.restricted(), bytes)) {
                overflowed.increment();
                return;
            }
            boolean urgent = message.isFlagSet(Message.Flag.OOB);
            if (urgent && !budget.enterUrgent(from.id())) {
                // The sender has too many urgent messages in progress, so queue this one normally. Each urgent message
                // gets its own thread, so one sender could otherwise occupy all threads.
                message.clearFlag(Message.Flag.OOB);
                urgent = false;
            }
            if (!msg_processing_policy.process(message, urgent) && urgent) {
                // JGroups had no free thread and dropped this urgent message. Stop counting it against the sender's
                // limits on messages and bytes in progress.
                budget.leaveUrgent(from.id());
                budget.leave(from.id(), bytes);
            }
            msg_stats.received(message);
        }

        @Override
        public void connected(RemoteMember peer) {
            gate.connected(peer);
            if (started && viewed.containsKey(peer.id())) {
                // The new connection proves that this member is alive. Tell JGroups, because its own liveness check may
                // have been lost with the old connection.
                VERIFY_SUSPECT2 verification = getProtocolStack().findProtocol(VERIFY_SUSPECT2.class);
                thread_pool.execute(() -> verification.unsuspect(peer.address()));
            }
        }

        @Override
        public void disconnected(RemoteMember peer) {
            budget.forget(peer.id());
            if (!started || viewed.containsKey(peer.id())) {
                return;
            }
            // JGroups discards a peer's state only when the cluster view changes. This peer is not in the view, so its
            // departure causes no such change, and we must clean up ourselves.
            getTimer().schedule(() -> forget(peer), FORGET_MILLIS, TimeUnit.MILLISECONDS);
        }

        private void forget(RemoteMember peer) {
            if (!started || viewed.containsKey(peer.id()) || network.peer(peer.id()) != null) {
                return;
            }
            UNICAST3 unicast = getProtocolStack().findProtocol(UNICAST3.class);
            if (unicast != null) {
                unicast.removeSendConnection(peer.address());
                unicast.removeReceiveConnection(peer.address());
            }
            if (msg_processing_policy instanceof MaxOneThreadPerSender queues) {
                synchronized (members) {
                    queues.viewChange(new ArrayList<>(members));
                }
            }
        }

        @Override
        public void lost(RemoteMember peer) {
            if (!started || !viewed.containsKey(peer.id())) {
                return;
            }
            Event suspect = new Event(Event.SUSPECT, List.of(peer.address()));
            Runnable tell = () -> up_prot.up(suspect);
            if (!thread_pool.execute(tell)) {
                getThreadFactory().newThread(tell, "scrimp-suspect").start();
            }
        }

        @Override
        public @Nullable InetSocketAddress addressInView(UUID member) {
            return viewed.get(member);
        }

        @Override
        public List<InetSocketAddress> backendsInView() {
            return otherBackends;
        }

        @Override
        public boolean isViewed(RemoteMember peer) {
            return viewed.containsKey(peer.id());
        }
    }
}
