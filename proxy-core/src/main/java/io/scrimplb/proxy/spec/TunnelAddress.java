package io.scrimplb.proxy.spec;

import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Creates synthetic addresses for backends that are reached through a tunnel.
 *
 * <p>Endpoints are identified by address, but the real addresses of these backends are not unique. For example, many
 * home networks contain 192.168.1.10. Each backend therefore gets an address in the unrouted range {@code 100::/64}
 * (RFC 6666).
 *
 * <p>A backend may also forward to other hosts, such as its containers. Such a host uses the backend's synthetic
 * address, with a host number in bits 16 to 63. The result stays within {@code 100::/16}, which the IETF has reserved.
 */
public final class TunnelAddress {
    private static final long PREFIX = 0x0100_0000_0000_0000L;

    /** Mask for the address bits that say which host a backend should forward to, such as one of its containers. */
    private static final long HOST_BITS = 0x0000_ffff_ffff_ffffL;

    private TunnelAddress() {}

    /**
     * Returns the synthetic IPv6 address of a backend.
     *
     * @param backend any number that identifies the backend; it becomes the low 64 bits of the address
     */
    public static InetAddress of(long backend) {
        return of(backend, 0);
    }

    /**
     * Returns the synthetic address of a host that a backend forwards to, such as one of its containers.
     *
     * @param backend the backend's own synthetic address
     * @param host the host's number, of which the low 48 bits are used; 0 for the backend itself
     */
    public static InetAddress behind(InetAddress backend, long host) {
        return of(ByteBuffer.wrap(backend.getAddress()).getLong(Long.BYTES), host);
    }

    /**
     * Returns the synthetic address of the backend whose tunnel leads to {@code address}. For a container's address,
     * for example, this is the backend that forwards to the container.
     */
    public static InetAddress backendOf(InetAddress address) {
        return behind(address, 0);
    }

    /**
     * Extracts from a synthetic address the number of the host, such as a container, that the backend should forward
     * to. Returns 0 if the address refers to the backend itself.
     */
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
