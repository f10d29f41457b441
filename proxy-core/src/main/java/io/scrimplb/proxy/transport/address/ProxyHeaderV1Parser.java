package io.scrimplb.proxy.transport.address;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Parses a version 1 PROXY header, strictly following section 2.1 of the specification. Netty's {@code
 * HAProxyMessageDecoder} is unsuitable: it rejects port 0, and it accepts signs, leading zeros, zones and brackets.
 */
final class ProxyHeaderV1Parser {
    private static final String UNKNOWN = ProxyHeader.V1_PREFIX + "UNKNOWN";
    private static final String OCTET = "(?:25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])";
    private static final Pattern IPV4 = Pattern.compile(OCTET + "(?:\\." + OCTET + "){3}");
    private static final String GROUP = "[0-9a-fA-F]{0,4}";

    /**
     * Matches an IPv6 address, including forms such as {@code ::ffff:192.0.2.1}. The exact number of groups is checked
     * later, when the JDK parses the address.
     */
    private static final Pattern IPV6 = Pattern.compile("(?:" + GROUP + ":){2,8}(?:" + GROUP + "|" + IPV4 + ")");

    private static final Pattern PORT = Pattern.compile("0|[1-9][0-9]{0,4}");
    private static final int MAX_PORT = 65_535;

    private ProxyHeaderV1Parser() {}

    /**
     * @param line the header without its CRLF
     * @return the parsed header, or null if it is malformed
     */
    static @Nullable ProxyHeader parse(String line) {
        if (line.equals(UNKNOWN) || line.startsWith(UNKNOWN + ' ')) {
            // Ignore the rest of the line after UNKNOWN, as the specification requires.
            return ProxyHeader.UNKNOWN;
        }
        String[] words = line.split(" ", -1);
        if (words.length != 6) {
            return null;
        }
        boolean ipv4 = words[1].equals("TCP4");
        if (!ipv4 && !words[1].equals("TCP6")) {
            return null;
        }
        InetSocketAddress client = address(ipv4, words[2], words[4]);
        InetSocketAddress destination = address(ipv4, words[3], words[5]);
        return client == null || destination == null ? null : new ProxyHeader(client, destination, true);
    }

    private static @Nullable InetSocketAddress address(boolean ipv4, String host, String port) {
        if (!(ipv4 ? IPV4 : IPV6).matcher(host).matches()
                || !PORT.matcher(port).matches()
                || Integer.parseInt(port) > MAX_PORT) {
            return null;
        }
        try {
            // getByName() cannot block on DNS here. An IPv4 address was validated above, and the JDK treats any text in
            // brackets as an IPv6 literal.
            return new InetSocketAddress(InetAddress.getByName(ipv4 ? host : "[" + host + "]"), Integer.parseInt(port));
        } catch (UnknownHostException e) {
            return null;
        }
    }
}
