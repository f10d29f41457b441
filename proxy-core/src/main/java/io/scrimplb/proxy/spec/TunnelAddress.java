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
 *
 * <p>A backend may also offer other hosts, such as its containers. It gives each a number, which fills bits 16 to 63 of the address. That
 * stays within {@code 100::/16}, which the IETF has reserved.
 */
public final class TunnelAddress {
    private static final long PREFIX = 0x0100_0000_0000_0000L;

    /** The bits of the number of a host behind a backend. */
    private static final long HOST_BITS = 0x0000_ffff_ffff_ffffL;

    private TunnelAddress() {}

    /** @param backend any number; it becomes the second half of the address */
    public static InetAddress of(long backend) {
        return of(backend, 0);
    }

    /**
     * The address of a host behind a backend.
     *
     * @param host its lower 48 bits count; 0 for the backend itself
     */
    public static InetAddress behind(InetAddress backend, long host) {
        return of(ByteBuffer.wrap(backend.getAddress()).getLong(Long.BYTES), host);
    }

    /** The address of the backend whose tunnel leads to an address. */
    public static InetAddress backendOf(InetAddress address) {
        return behind(address, 0);
    }

    /** The number that its backend has given to the host at an address; 0 for the backend itself. */
    public static long hostOf(InetAddress address) {
        return ByteBuffer.wrap(address.getAddress()).getLong() & HOST_BITS;
    }

    private static InetAddress of(long backend, long host) {
        try {
            return InetAddress.getByAddress(ByteBuffer.allocate(2 * Long.BYTES)
                    .putLong(PREFIX | (host & HOST_BITS))
                    .putLong(backend)
                    .array());
        } catch (UnknownHostException e) {
            throw new IllegalStateException("an IPv6 address must have 16 bytes", e);
        }
    }

    public static boolean is(@Nullable InetAddress address) {
        return address instanceof Inet6Address
                && (ByteBuffer.wrap(address.getAddress()).getLong() & ~HOST_BITS) == PREFIX;
    }
}
