package io.scrimplb.membership;

import io.scrimplb.io.Authority;
import io.scrimplb.io.IpLiteral;
import java.net.InetAddress;
import java.net.InetSocketAddress;

/** Formats an address and its port for messages: {@code 10.0.0.7:9999}, {@code [fd00:0:0:0:0:0:0:2]:9999}. */
public final class AddressText {
    private AddressText() {}

    /** Formats the IP address, or the host name if it is unresolved. Never performs a DNS lookup. */
    public static String of(InetSocketAddress address) {
        return IpLiteral.withPort(host(address), address.getPort());
    }

    /** Formats the address like {@link #of}, but without the port and without brackets. */
    public static String host(InetSocketAddress address) {
        InetAddress ip = address.getAddress();
        return ip == null ? address.getHostString() : ip.getHostAddress();
    }

    /**
     * Decodes an address field that another process wrote with {@link #of}. A host name is left unresolved.
     *
     * @throws IllegalArgumentException if the text does not end with a port
     */
    public static InetSocketAddress parse(String text) {
        Authority parts = Authority.split(text);
        String host = parts.bareHost();
        int port = Integer.parseInt(parts.port().orElse(""));
        InetAddress ip = IpLiteral.parse(host).orElse(null);
        return ip == null ? InetSocketAddress.createUnresolved(host, port) : new InetSocketAddress(ip, port);
    }
}
