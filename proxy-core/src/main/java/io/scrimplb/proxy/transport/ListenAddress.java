package io.scrimplb.proxy.transport;

import java.net.InetSocketAddress;

/**
 * An address and port of TCP or of UDP, which have separate port numbers.
 *
 * @param address as it was asked for, such as the one for all addresses; the port is never 0
 */
public record ListenAddress(InetSocketAddress address, boolean udp) {
    public static ListenAddress tcp(InetSocketAddress address) {
        return new ListenAddress(address, false);
    }

    public static ListenAddress udp(InetSocketAddress address) {
        return new ListenAddress(address, true);
    }
}
