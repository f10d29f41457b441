package io.scrimplb.membership;

import io.scrimplb.seed.io.IpLiteral;
import java.net.InetAddress;
import java.net.InetSocketAddress;

/** Formats an address and its port for messages: {@code 10.0.0.7:9999}, {@code [fd00:0:0:0:0:0:0:2]:9999}. */
public final class AddressText {
    private AddressText() {}

    /** Formats the IP address, or the host name if it is unresolved. Never performs a DNS lookup. */
    public static String of(InetSocketAddress address) {
        InetAddress ip = address.getAddress();
        String host = ip == null ? address.getHostString() : ip.getHostAddress();
        return IpLiteral.withPort(host, address.getPort());
    }
}
