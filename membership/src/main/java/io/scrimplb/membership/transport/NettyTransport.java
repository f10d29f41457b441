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
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import org.jgroups.Address;
import org.jgroups.Event;
import org.jgroups.Message;
import org.jgroups.PhysicalAddress;
import org.jgroups.View;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.FD_ALL3;
import org.jgroups.protocols.TCP;
import org.jgroups.protocols.TP;
import org.jgroups.stack.DiagnosticsHandler;
import org.jgroups.stack.IpAddress;
import org.jspecify.annotations.Nullable;

/**
 * Carries JGroups messages over the connections of a {@link MemberNetwork}. See {@link MessageCodec} for the format.
 *
 * <p>JGroups normally asks the cluster for a member's IP address, and an attacker could give a false answer. We avoid
 * that lookup by making the IP address and port part of each member's JGroups address.
 *
 * <p>Only load balancers are dialled. A backend may be behind NAT, and could name any machine's port as its address.
 */
public final class NettyTransport extends TP {

    /** Update interval of JGroups' coarse clock, which is used only for timeouts of several minutes. */
    private static final long CLOCK_MILLIS = 10_000;

    private static final short HEARTBEAT_ID = ClassConfigurator.getProtocolId(FD_ALL3.class);

    private final MemberNetwork network;
    private final BiPredicate<RemoteMember, Message> gate;
    private final Consumer<RemoteMember> whenConnected;
    private final Map<UUID, InetSocketAddress> viewed = new ConcurrentHashMap<>();
    private volatile boolean started;

    /**
     * Creates the transport. Both callbacks run on the event loop and must not block.
     *
     * @param gate decides which received messages JGroups gets to see
     * @param whenConnected called for each connection that opens
     */
    public NettyTransport(
            MemberNetwork network, BiPredicate<RemoteMember, Message> gate, Consumer<RemoteMember> whenConnected) {
        this.whenConnected = whenConnected;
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
        if (to instanceof org.jgroups.util.UUID id) {
            UUID member = MemberAddress.uuid(id);
            // The view's address was authenticated, whereas JGroups may have copied this one from a message.
            InetSocketAddress at = viewed.getOrDefault(member, networkAddress(to));
            network.send(member, MemberAddress.isLoadBalancer(to) ? at : null, data, offset, length);
        } else if (to instanceof PhysicalAddress seed) {
            sendUnicast(seed, data, offset, length);
        }
    }

    @Override
    protected void sendToAll(byte[] data, int offset, int length) throws Exception {
        if (!MemberAddress.isLoadBalancer(local_addr)) {
            // Only views are sent to all members, and nobody accepts a view from a backend.
            return;
        }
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

    private void viewChanged(View view, boolean settled) {
        Map<UUID, InetSocketAddress> now = new HashMap<>();
        for (Address member : view.getMembers()) {
            InetSocketAddress at = networkAddress(member);
            if (at != null && member instanceof org.jgroups.util.UUID id) {
                // Add the address to JGroups' cache, where the other protocols look it up.
                addPhysicalAddressToCache(member, new IpAddress(at));
                now.put(MemberAddress.uuid(id), at);
            }
        }
        viewed.putAll(now);
        if (settled) {
            viewed.keySet().retainAll(now.keySet());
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
            if (!gate.test(from, message)) {
                return;
            }
            if (message.getNumHeaders() == 1 && message.getHeader(HEARTBEAT_ID) != null && !message.hasPayload()) {
                // Handle the heartbeat on the event loop, to avoid waking another thread.
                up_prot.up(message);
                return;
            }
            msg_processing_policy.process(message, message.isFlagSet(Message.Flag.OOB));
            msg_stats.received(message);
        }

        @Override
        public void connected(RemoteMember peer) {
            whenConnected.accept(peer);
        }

        @Override
        public void disconnected(RemoteMember peer, boolean orderly) {
            // A backend also reacts to a goodbye, because nobody sends it a new view when the last load balancer
            // leaves.
            if (started && isViewed(peer) && (!orderly || !MemberAddress.isLoadBalancer(local_addr))) {
                up_prot.up(new Event(Event.SUSPECT, List.of(peer.address())));
            }
        }

        @Override
        public boolean isViewed(RemoteMember peer) {
            return viewed.containsKey(peer.id());
        }
    }
}
