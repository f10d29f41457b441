package io.scrimplb.proxy.transport.address;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.scrimplb.proxy.spec.ProxyProtocol;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A PROXY protocol header. A proxy sends it at the start of a connection to convey the client's address. See
 * haproxy.org, "The PROXY protocol, versions 1 and 2", 2020/03/05.
 *
 * @param client the client's address, or null if not given
 * @param destination the address that the client connected to, or null if not given
 * @param relayed false for the LOCAL command, which means that the sender itself is the client
 */
public record ProxyHeader(
        @Nullable InetSocketAddress client, @Nullable InetSocketAddress destination, boolean relayed) {
    /** The sender connects on its own behalf, for example for a health check. */
    static final ProxyHeader LOCAL = new ProxyHeader(null, null, false);

    /** The sender relays a connection without identifying the client. */
    static final ProxyHeader UNKNOWN = new ProxyHeader(null, null, true);

    /** The prefix of a version 1 header. */
    static final String V1_PREFIX = "PROXY ";

    /** The prefix of a version 2 header. */
    static final String V2_SIGNATURE = "\r\n\r\n\0\r\nQUIT\n";

    /** Size of the fixed part of a version 2 header, from the signature through the length field. */
    static final int V2_FIXED_BYTES = 16;

    private static final String V1_UNKNOWN = "PROXY UNKNOWN\r\n";

    /** Version 2, command LOCAL. */
    static final int V2_LOCAL = 0x20;

    /** Version 2, command PROXY. */
    static final int V2_PROXY = 0x21;

    static final int TCP_OVER_IPV4 = 0x11;
    static final int TCP_OVER_IPV6 = 0x21;

    /** Size of the address block: two addresses and two ports. */
    static final int IPV4_BYTES = 2 * 4 + 2 * 2;

    static final int IPV6_BYTES = 2 * 16 + 2 * 2;

    private static final int MAPPED_PREFIX_BYTES = 12;

    /**
     * Creates the header that tells an endpoint the client's address.
     *
     * @param version V1 or V2
     */
    public static byte[] encode(ProxyProtocol version, ClientAddresses addresses) {
        InetAddress client = inet(addresses.client());
        InetAddress local = inet(addresses.local());
        // If the preceding proxy did not identify its client, send the endpoint a header without addresses.
        if (client == null || local == null || addresses.anonymous()) {
            return version == ProxyProtocol.V1
                    ? V1_UNKNOWN.getBytes(US_ASCII)
                    : block(V2_PROXY, 0, ByteBuffer.allocate(0));
        }
        boolean four = client instanceof Inet4Address && local instanceof Inet4Address;
        int clientPort = port(addresses.client());
        int localPort = port(addresses.local());
        if (version == ProxyProtocol.V1) {
            String line = V1_PREFIX + (four ? "TCP4 " : "TCP6 ") + text(client, four) + ' ' + text(local, four) + ' '
                    + clientPort + ' ' + localPort + "\r\n";
            return line.getBytes(US_ASCII);
        }
        ByteBuffer addressBlock = ByteBuffer.allocate(four ? IPV4_BYTES : IPV6_BYTES)
                .put(bytes(client, four))
                .put(bytes(local, four))
                .putShort((short) clientPort)
                .putShort((short) localPort);
        return block(V2_PROXY, four ? TCP_OVER_IPV4 : TCP_OVER_IPV6, addressBlock);
    }

    private static byte[] block(int command, int familyAndProtocol, ByteBuffer addressBlock) {
        return ByteBuffer.allocate(V2_FIXED_BYTES + addressBlock.capacity())
                .put(V2_SIGNATURE.getBytes(US_ASCII))
                .put((byte) command)
                .put((byte) familyAndProtocol)
                .putShort((short) addressBlock.capacity())
                .put(addressBlock.array())
                .array();
    }

    private static String text(InetAddress address, boolean four) {
        if (four) {
            return address.getHostAddress();
        }
        ByteBuffer bytes = ByteBuffer.wrap(bytes(address, false));
        StringBuilder text = new StringBuilder();
        while (bytes.hasRemaining()) {
            text.append(text.isEmpty() ? "" : ":").append(Integer.toHexString(bytes.getShort() & 0xffff));
        }
        return text.toString();
    }

    /**
     * Returns the bytes of an address for the header.
     *
     * @param four whether the header uses IPv4. In an IPv6 header, an IPv4 address is mapped to IPv6 (RFC 4291,
     *     2.5.5.2)
     */
    private static byte[] bytes(InetAddress address, boolean four) {
        byte[] bytes = address.getAddress();
        if (four || bytes.length == 16) {
            return bytes;
        }
        byte[] mapped = new byte[16];
        mapped[MAPPED_PREFIX_BYTES - 2] = (byte) 0xff;
        mapped[MAPPED_PREFIX_BYTES - 1] = (byte) 0xff;
        System.arraycopy(bytes, 0, mapped, MAPPED_PREFIX_BYTES, bytes.length);
        return mapped;
    }

    private static @Nullable InetAddress inet(@Nullable InetSocketAddress address) {
        return address == null ? null : address.getAddress();
    }

    private static int port(@Nullable InetSocketAddress address) {
        return address == null ? 0 : address.getPort();
    }
}
