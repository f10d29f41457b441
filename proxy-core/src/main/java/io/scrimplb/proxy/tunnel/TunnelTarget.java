package io.scrimplb.proxy.tunnel;

import io.scrimplb.proxy.spec.TunnelAddress;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What a load balancer asks a tunnel for. It cannot name an address: only the backend knows where a number leads.
 *
 * @param host as {@link TunnelAddress#hostOf}; 0 for the backend itself
 * @param udp whether it is a UDP port. The TCP port with the same number is another target
 */
public record TunnelTarget(long host, int port, boolean udp) {
    private static final String TCP_METHOD = "CONNECT";
    private static final String OWN_HOST = "localhost";
    private static final Pattern AUTHORITY = Pattern.compile("(" + OWN_HOST + "|[0-9a-f]{1,12}):([0-9]{1,5})");

    /** A TCP port. */
    public TunnelTarget(long host, int port) {
        this(host, port, false);
    }

    static TunnelTarget of(InetSocketAddress endpoint, boolean udp) {
        return new TunnelTarget(TunnelAddress.hostOf(endpoint.getAddress()), endpoint.getPort(), udp);
    }

    static Optional<TunnelTarget> parse(String method, String authority) {
        Matcher parts = AUTHORITY.matcher(authority);
        boolean udp = method.equals(DatagramFrames.METHOD);
        if (!parts.matches() || !(udp || method.equals(TCP_METHOD))) {
            return Optional.empty();
        }
        long host = parts.group(1).equals(OWN_HOST) ? 0 : Long.parseLong(parts.group(1), 16);
        return Optional.of(new TunnelTarget(host, Integer.parseInt(parts.group(2)), udp));
    }

    String method() {
        return udp ? DatagramFrames.METHOD : TCP_METHOD;
    }

    /** As the request CONNECT has it. */
    String authority() {
        return (host == 0 ? OWN_HOST : Long.toHexString(host)) + ":" + port;
    }
}
