package io.scrimplb.proxy.udp;

import io.netty.channel.socket.DatagramPacket;
import io.scrimplb.proxy.telemetry.DropReason;
import io.scrimplb.proxy.transport.address.ProxyHeader;
import io.scrimplb.proxy.transport.address.ProxyHeaderParser;
import io.scrimplb.proxy.tunnel.Destination;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Validates the datagrams on a port reserved for parent load balancers. Each datagram must come from a parent and start
 * with a PROXY header that identifies the client. Thread-safe.
 *
 * <p>A datagram that travels through a tunnel arrives from a local socket instead of the parent's address. Tunnels
 * therefore register their sockets here as trusted sources.
 */
final class ParentDatagrams implements Destination.Sources {
    private final Set<InetSocketAddress> tunnelSources = ConcurrentHashMap.newKeySet();

    /**
     * Returns the local destination to which a tunnel delivers the datagrams of a parent load balancer.
     *
     * @param bound the local address to which the UDP port is bound
     */
    Destination destination(InetSocketAddress bound) {
        InetAddress host =
                bound.getAddress().isAnyLocalAddress() ? InetAddress.getLoopbackAddress() : bound.getAddress();
        return new Destination.Sockets(List.of(new InetSocketAddress(host, bound.getPort())), this);
    }

    @Override
    public void opened(InetSocketAddress source) {
        tunnelSources.add(source);
    }

    @Override
    public void closed(InetSocketAddress source) {
        tunnelSources.remove(source);
    }

    /**
     * Returns the flow key from a datagram's PROXY header. Drops the datagram and returns null if the header is missing
     * or the sender is not a parent load balancer.
     */
    @Nullable
    FlowKey keyOf(DatagramPacket packet, UdpPort port) {
        if (!port.context.parents().contains(packet.sender().getAddress())
                && !tunnelSources.contains(packet.sender())) {
            port.dropped(DropReason.REFUSED);
            return null;
        }
        ProxyHeaderParser parser = new ProxyHeaderParser();
        ProxyHeader header = parser.read(packet.content()) == ProxyHeaderParser.Verdict.HEADER ? parser.header() : null;
        InetSocketAddress client = header == null ? null : header.client();
        InetSocketAddress local = header == null ? null : header.destination();
        if (client == null || local == null) {
            port.dropped(DropReason.MALFORMED);
            return null;
        }
        return new FlowKey(client, local);
    }
}
