package io.scrimplb.proxy.http;

import io.netty.util.NetUtil;
import io.scrimplb.proxy.transport.address.NetworkSet;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Finds the client of a request that came through trusted proxies. */
public final class ForwardedClient {
    /**
     * The client address to use if the forwarded address cannot be parsed. Falling back to the trusted proxy's own
     * address would give the client that proxy's privileges.
     */
    static final InetAddress UNKNOWN = NetUtil.createInetAddressFromIpAddressString("0.0.0.0");

    /**
     * The address that represents Cloudflare Workers in {@code X-Forwarded-For}. Anyone can run a Worker and forge that
     * header. So this address is never trusted, even when the rest of Cloudflare is.
     */
    private static final InetAddress CLOUDFLARE_WORKER =
            NetUtil.createInetAddressFromIpAddressString("2a06:98c0:3600::103");

    private static final int MAX_PORT = 65_535;
    private static final int MAX_OCTET = 255;

    private ForwardedClient() {}

    /**
     * Returns the original client's address.
     *
     * <p>The {@code X-Forwarded-For} list is read from right to left, skipping trusted proxies. The next entry is the
     * client, and anything further left may be forged. The {@code X-Real-IP} header is only a fallback, because many
     * proxies do not sanitize it.
     *
     * @param trusted the networks of the trusted proxies
     * @param peer the direct sender. It counts as the client if it is untrusted or sends neither header
     * @return the client's address, or 0.0.0.0 if that address is malformed
     */
    public static InetAddress of(RequestHead head, NetworkSet trusted, InetAddress peer) {
        if (!trusted.contains(peer)) {
            return peer;
        }
        InetAddress client = named(head.lines, HeaderField.X_FORWARDED_FOR, trusted);
        if (client == null) {
            client = named(head.lines, HeaderField.X_REAL_IP, trusted);
        }
        return client == null ? peer : client;
    }

    /**
     * Returns the client address that one of our own load balancers has sent in {@code X-Real-IP}. If a filter has
     * removed that header, the last entry of {@code X-Forwarded-For} is used. Earlier entries could be forged by the
     * client.
     */
    public static InetAddress namedByLoadBalancer(RequestHead head, InetAddress peer) {
        InetAddress client = named(head.lines, HeaderField.X_REAL_IP, NetworkSet.NONE);
        if (client == null) {
            client = named(head.lines, HeaderField.X_FORWARDED_FOR, NetworkSet.NONE);
        }
        return client == null ? peer : client;
    }

    /** Finds the client address in the headers of the given kind. Returns null if there are no such headers. */
    private static @Nullable InetAddress named(HeaderLines lines, int kind, NetworkSet trusted) {
        byte[] b = lines.bytes;
        InetAddress client = null;
        for (int i = lines.count - 1; i >= 0; i--) {
            if (lines.kind[i] != kind) {
                continue;
            }
            client = client == null ? UNKNOWN : client;
            int end = lines.valueEnd[i];
            while (end > lines.valueStart[i]) {
                if (b[end - 1] == ',' || Ascii.isBlank(b[end - 1])) {
                    end--;
                    continue;
                }
                int start = afterLast(',', b, lines.valueStart[i], end);
                while (Ascii.isBlank(b[start])) {
                    start++;
                }
                client = entry(b, start, end);
                if (client == null) {
                    return UNKNOWN;
                }
                if (!trusted.contains(client) || client.equals(CLOUDFLARE_WORKER)) {
                    return client;
                }
                end = start;
            }
        }
        return client;
    }

    /** Parses one entry of a header that names a client. Returns 0.0.0.0 if it is invalid. */
    static InetAddress parse(String entry) {
        byte[] bytes = entry.strip().getBytes(StandardCharsets.ISO_8859_1);
        return Objects.requireNonNullElse(entry(bytes, 0, bytes.length), UNKNOWN);
    }

    /** Parses an address that may be quoted and may have a port. Returns null if it is invalid. */
    private static @Nullable InetAddress entry(byte[] b, int start, int end) {
        int quotes = end - start > 2 && b[start] == '"' && b[end - 1] == '"' ? 1 : 0;
        int from = start + quotes;
        int to = end - quotes;
        int port = afterLast(':', b, from, to);
        InetAddress whole = address(b, from, to);
        return whole == null && port > from && number(b, port, to, MAX_PORT) >= 0 ? address(b, from, port - 1) : whole;
    }

    /**
     * Parses an IP address. An IPv6 address may have brackets and a zone, and an IPv4-mapped address is converted to
     * IPv4.
     */
    private static @Nullable InetAddress address(byte[] b, int start, int end) {
        if (afterLast(':', b, start, end) == start) {
            return ipv4(b, start, end);
        }
        int brackets = b[start] == '[' && b[end - 1] == ']' ? 1 : 0;
        int from = start + brackets;
        int to = end - brackets;
        int zone = afterLast('%', b, from, to);
        if (zone > from) {
            for (int i = zone; i < to; i++) {
                if (!Ascii.isHost(b[i])) {
                    return null;
                }
            }
            to = zone - 1;
        }
        return NetUtil.createInetAddressFromIpAddressString(new String(b, from, to - from, StandardCharsets.US_ASCII));
    }

    private static @Nullable InetAddress ipv4(byte[] b, int start, int end) {
        byte[] octets = new byte[4];
        int to = end;
        for (int i = octets.length - 1; i >= 0; i--) {
            int from = i == 0 ? start : afterLast('.', b, start, to);
            int octet = number(b, from, to, MAX_OCTET);
            if (octet < 0) {
                return null;
            }
            octets[i] = (byte) octet;
            to = from - 1;
        }
        try {
            return InetAddress.getByAddress(octets);
        } catch (UnknownHostException impossible) {
            throw new IllegalStateException("a 4-byte address was rejected", impossible);
        }
    }

    /** Parses a decimal number, or returns -1. Leading zeros are rejected because some programs read them as octal. */
    private static int number(byte[] b, int start, int end, int max) {
        if (end <= start || (b[start] == '0' && end - start > 1)) {
            return -1;
        }
        int value = 0;
        for (int i = start; i < end; i++) {
            value = value * 10 + b[i] - '0';
            if (!Ascii.isDigit(b[i]) || value > max) {
                return -1;
            }
        }
        return value;
    }

    /** Returns the index after the last occurrence of a character, or {@code start} if it does not occur. */
    private static int afterLast(char wanted, byte[] b, int start, int end) {
        int at = end;
        while (at > start && b[at - 1] != wanted) {
            at--;
        }
        return at;
    }

    /**
     * Returns whether {@code X-Forwarded-Proto} says that the client used HTTPS. Call this only for a trusted peer. Only
     * the {@linkplain HeaderLines#isSuperseded last line} counts. If it lists several values, the first is the client's.
     */
    public static boolean usedHttps(RequestHead head) {
        for (int i = head.lines.count - 1; i >= 0; i--) {
            if (head.lines.kind[i] == HeaderField.X_FORWARDED_PROTO) {
                return head.value(i).split(",", 2)[0].strip().equalsIgnoreCase("https");
            }
        }
        return false;
    }
}
