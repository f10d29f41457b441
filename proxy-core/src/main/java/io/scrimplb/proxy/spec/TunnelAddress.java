package io.scrimplb.proxy.spec;

import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The address of a host that is reached through a tunnel. Its real address means nothing here: many homes have a 192.168.1.10, and all
 * hosts of one home share a public address. So it gets one from {@code 100::/64}, which no network routes (RFC 6666). Everything that
 * tells endpoints apart by their address then works as for other hosts.
 */
public final class TunnelAddress {
    private static final long PREFIX = 0x0100_0000_0000_0000L;

    private TunnelAddress() {}

    /** @param host any number; it becomes the second half of the address */
    public static InetAddress of(long host) {
        try {
            return InetAddress.getByAddress(ByteBuffer.allocate(2 * Long.BYTES)
                    .putLong(PREFIX)
                    .putLong(host)
                    .array());
        } catch (UnknownHostException e) {
            throw new IllegalStateException("an IPv6 address has 16 bytes", e);
        }
    }

    public static boolean is(@Nullable InetAddress address) {
        return address instanceof Inet6Address
                && ByteBuffer.wrap(address.getAddress()).getLong() == PREFIX;
    }
}
