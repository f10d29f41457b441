package io.scrimplb.proxy.transport.port;

import java.net.InetSocketAddress;

/**
 * A listening address together with its protocol, since TCP and UDP have separate port numbers.
 *
 * @param address the requested address, which may be the wildcard address; the port is never 0
 */
public record ListenAddress(InetSocketAddress address, boolean udp) {
    public static ListenAddress tcp(InetSocketAddress address) {
        return new ListenAddress(address, false);
    }

    public static ListenAddress udp(InetSocketAddress address) {
        return new ListenAddress(address, true);
    }
}
