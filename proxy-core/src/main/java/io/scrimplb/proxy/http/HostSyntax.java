package io.scrimplb.proxy.http;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.UnknownHostException;

/**
 * Validates {@code host[:port]} strings (RFC 3986, 3.2.2 and 3.2.3). The rules are strict, because applications often
 * trust the host when building links and cache keys.
 *
 * <p>A name may contain letters, digits and {@code - . _ ~}. It may end with a dot, but may not start with a dot or
 * contain two in a row (RFC 1034, 3.1). Percent-encoding, user information and IPv6 zones are rejected.
 */
public final class HostSyntax {
    private static final int MAX_PORT = 65535;
    private static final int MAX_PORT_DIGITS = 5;
    private static final int IPV6_GROUPS = 8;

    private HostSyntax() {}

    /** Parses a host starting at {@code from}. Returns the index just past its end, or -1 if the host is invalid. */
    public static int hostEnd(byte[] b, int from, int to) {
        if (from == to) {
            return -1;
        }
        return b[from] == '[' ? literalEnd(b, from, to) : nameEnd(b, from, to);
    }

    /** Returns whether the text after a host is valid. It may be empty, a lone colon, or a colon followed by a port. */
    public static boolean isPort(byte[] b, int from, int to) {
        if (from == to) {
            return true;
        }
        if (b[from] != ':' || to - from > 1 + MAX_PORT_DIGITS) {
            return false;
        }
        int port = 0;
        for (int i = from + 1; i < to; i++) {
            if (!Ascii.isDigit(b[i])) {
                return false;
            }
            port = port * 10 + (b[i] - '0');
        }
        return port <= MAX_PORT;
    }

    /** Converts an IPv6 address in brackets to canonical form (RFC 5952, 4). An IPv4-mapped address becomes IPv4. */
    static String canonicalAddress(String literal) {
        try {
            // The brackets prevent a DNS lookup.
            String text = NetUtil.toAddressString(InetAddress.getByName(literal));
            return text.contains(":") ? "[" + text + "]" : text;
        } catch (UnknownHostException unreadable) {
            return literal;
        }
    }

    /** Returns the default port of a scheme (RFC 9110, 4.2). */
    public static int defaultPort(boolean https) {
        return https ? 443 : 80;
    }

    /**
     * Returns whether two authorities have the same host and port. Case is ignored, and a missing port means {@code
     * defaultPort}.
     */
    public static boolean agree(byte[] b, int from, int to, int otherFrom, int otherTo, int defaultPort) {
        int end = hostEnd(b, from, to);
        int otherEnd = hostEnd(b, otherFrom, otherTo);
        return end >= 0
                && otherEnd >= 0
                && isPort(b, end, to)
                && isPort(b, otherEnd, otherTo)
                && Ascii.sameIgnoringCase(b, from, end, otherFrom, otherEnd)
                && port(b, end, to, defaultPort) == port(b, otherEnd, otherTo, defaultPort);
    }

    /** Reads a port that {@link #isPort} has accepted. */
    private static int port(byte[] b, int colon, int to, int defaultPort) {
        int port = 0;
        for (int i = colon + 1; i < to; i++) {
            port = port * 10 + (b[i] - '0');
        }
        return to - colon <= 1 ? defaultPort : port;
    }

    private static int nameEnd(byte[] b, int from, int to) {
        byte before = '.';
        int at = from;
        while (at < to && Ascii.isHost(b[at])) {
            if (b[at] == '.' && before == '.') {
                return -1;
            }
            before = b[at++];
        }
        return at == from ? -1 : at;
    }

    private static int literalEnd(byte[] b, int from, int to) {
        int close = from + 1;
        while (close < to && b[close] != ']') {
            close++;
        }
        return close < to && isIpv6(b, from + 1, close) ? close + 1 : -1;
    }

    /** Returns whether the bytes are a valid IPv6 address (RFC 4291, 2.2). */
    private static boolean isIpv6(byte[] b, int from, int to) {
        int groups = 0;
        boolean gap = false;
        int at = from;
        if (to - from >= 2 && b[from] == ':' && b[from + 1] == ':') {
            gap = true;
            at += 2;
        }
        while (at < to || groups == 0 && !gap) {
            int start = at;
            while (at < to && Ascii.hex(b[at]) >= 0) {
                at++;
            }
            if (at < to && b[at] == '.') {
                groups += 2;
                return isIpv4(b, start, to) && (gap ? groups < IPV6_GROUPS : groups == IPV6_GROUPS);
            }
            if (at == start || at - start > 4) {
                return false;
            }
            groups++;
            if (at == to) {
                break;
            }
            if (b[at++] != ':' || at == to) {
                return false;
            }
            if (b[at] == ':') {
                if (gap) {
                    return false;
                }
                gap = true;
                at++;
            }
        }
        return gap ? groups < IPV6_GROUPS : groups == IPV6_GROUPS;
    }

    private static boolean isIpv4(byte[] b, int from, int to) {
        int octets = 0;
        int at = from;
        while (true) {
            int start = at;
            int octet = 0;
            while (at < to && at - start < 3 && Ascii.isDigit(b[at])) {
                octet = octet * 10 + (b[at++] - '0');
            }
            if (at == start || octet > 255) {
                return false;
            }
            octets++;
            if (at == to) {
                return octets == 4;
            }
            if (b[at++] != '.') {
                return false;
            }
        }
    }
}
