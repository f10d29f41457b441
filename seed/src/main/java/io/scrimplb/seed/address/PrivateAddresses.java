package io.scrimplb.seed.address;

import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.StandardProtocolFamily;

/** Distinguishes private addresses, which are unreachable from the internet, from public addresses. */
public final class PrivateAddresses {
    private PrivateAddresses() {}

    /**
     * Returns whether the address is loopback, private (RFC 1918), shared (100.64.0.0/10, RFC 6598), link-local or
     * unique local (fc00::/7, RFC 4193). The wildcard address is not private.
     */
    public static boolean isPrivate(InetAddress address) {
        if (address.isLoopbackAddress() || address.isLinkLocalAddress()) {
            return true;
        }
        byte[] bytes = address.getAddress();
        if (address instanceof Inet4Address) {
            boolean shared = (bytes[0] & 0xff) == 100 && (bytes[1] & 0xc0) == 64;
            return address.isSiteLocalAddress() || shared;
        }
        return (bytes[0] & 0xfe) == 0xfc;
    }

    /**
     * Returns the default bind address for a cluster without a secret. The choices, in order of preference, are:
     *
     * <ol>
     * <li>the source address of the default route, if that address is private
     * <li>this machine's first private address, with virtual bridges considered last
     * <li>the loopback address
     * </ol>
     */
    public static InetAddress firstPrivate() {
        return HostAddresses.defaultRoute(StandardProtocolFamily.INET)
                .filter(PrivateAddresses::isPrivate)
                .or(() -> HostAddresses.first(
                        HostAddresses.all(),
                        address -> isPrivate(address) && !address.isLoopbackAddress() && !address.isLinkLocalAddress()))
                .orElseGet(InetAddress::getLoopbackAddress);
    }
}
