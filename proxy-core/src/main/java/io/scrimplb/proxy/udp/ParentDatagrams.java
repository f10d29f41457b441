package io.scrimplb.proxy.udp;

import io.netty.channel.socket.DatagramPacket;
import io.scrimplb.proxy.telemetry.DropReason;
import io.scrimplb.proxy.transport.ProxyHeader;
import io.scrimplb.proxy.transport.ProxyHeaderParser;
import io.scrimplb.proxy.tunnel.Destination;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * What a port for parents takes: datagrams of a parent, each after a PROXY header with its client. A tunnel from a parent ends in this
 * process, and passes its datagrams on by sockets that it names here. Thread-safe.
 */
final class ParentDatagrams implements Destination.Sources {
    private final Set<InetSocketAddress> tunnelSources = ConcurrentHashMap.newKeySet();

    /** @param bound the address of the port */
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

    /** Reads the header. Returns null, and counts the datagram as dropped, if it is not of a parent or has no header. */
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
