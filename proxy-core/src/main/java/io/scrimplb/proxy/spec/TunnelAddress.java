package io.scrimplb.proxy.spec;

import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Creates unique, synthetic IPv6 addresses for tunnelled backends. Their real addresses can clash: two private networks
 * may both use 192.168.1.2.
 *
 * <p>An address consists of the reserved prefix {@code 100::/16}, a 48-bit host number and a 64-bit backend number. The
 * host number selects a host behind the backend, such as a container. The backend itself is host 0, in the discard
 * range {@code 100::/64} (RFC 6666).
 */
public final class TunnelAddress {
    private static final long PREFIX = 0x0100_0000_0000_0000L;

    /** Mask for the host number, which identifies a container or other host behind a backend. */
    private static final long HOST_BITS = 0x0000_ffff_ffff_ffffL;

    /**
     * The number of low bits of a host number that tell the definitions of one host apart. The other bits follow from the
     * host's address, and are 0 for the backend's own machine.
     */
    public static final int DEFINITION_BITS = 24;

    private TunnelAddress() {}

    /** Returns an address that is the same for all synthetic addresses that lead to one host. */
    static InetAddress canonical(InetAddress address) {
        return behind(address, hostOf(address) >>> DEFINITION_BITS << DEFINITION_BITS);
    }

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
     * Returns the backend through which a host, such as a container, is reached. Both the argument and the result are
     * synthetic tunnel addresses.
     */
    public static InetAddress backendOf(InetAddress address) {
        return behind(address, 0);
    }

    /**
     * Returns the host number in a synthetic address. The number identifies a host behind the backend, such as a
     * container. 0 means the backend itself.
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
