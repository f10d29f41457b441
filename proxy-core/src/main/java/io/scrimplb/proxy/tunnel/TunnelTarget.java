package io.scrimplb.proxy.tunnel;

import io.scrimplb.proxy.spec.TunnelAddress;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The destination to which a load balancer asks a backend to connect a tunnel stream. The host is given as an opaque
 * number that the backend looks up, so the load balancer cannot make it connect to arbitrary IP addresses.
 *
 * @param host the host number from {@link TunnelAddress#hostOf}, or 0 for the backend itself
 * @param udp whether the port is a UDP port. TCP and UDP ports with the same number are different targets
 */
public record TunnelTarget(long host, int port, boolean udp) {
    private static final String TCP_METHOD = "CONNECT";
    private static final String OWN_HOST = "localhost";
    private static final Pattern AUTHORITY = Pattern.compile("(" + OWN_HOST + "|[0-9a-f]{1,12}):([0-9]{1,5})");

    /** Creates a target for a TCP port. */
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

    /** Returns the {@code :authority} value for the CONNECT request. */
    String authority() {
        return (host == 0 ? OWN_HOST : Long.toHexString(host)) + ":" + port;
    }
}
