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

    /** Returns whether this is the wildcard address, which stands for all addresses of the machine. */
    public boolean isWildcard() {
        return address.getAddress().isAnyLocalAddress();
    }

    /** Returns whether the two differ only in their IP address, and one of them includes the other. */
    public boolean overlaps(ListenAddress other) {
        return !equals(other)
                && udp == other.udp
                && address.getPort() == other.address.getPort()
                && (isWildcard() || other.isWildcard());
    }
}
