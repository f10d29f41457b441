package io.scrimplb.io;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** Parses IP addresses without ever performing a DNS lookup. */
public final class IpLiteral {
    private static final Pattern IPV4 =
            Pattern.compile("(25[0-5]|2[0-4]\\d|1?\\d?\\d)(\\.(25[0-5]|2[0-4]\\d|1?\\d?\\d)){3}");
    private static final Pattern IPV6 = Pattern.compile("[0-9a-fA-F:.]*:[0-9a-fA-F:.]*(%[\\w.-]+)?");

    private IpLiteral() {}

    /** Parses an IP address, or returns empty if the text is not one. An IPv6 address may be in brackets. */
    public static Optional<InetAddress> parse(String text) {
        String bare = withoutBrackets(text);
        if (!IPV4.matcher(bare).matches() && !IPV6.matcher(bare).matches()) {
            return Optional.empty();
        }
        try {
            // The brackets stop Java from doing a DNS lookup on a malformed IPv6 address.
            return Optional.of(InetAddress.getByName(bare.indexOf(':') < 0 ? bare : "[" + bare + "]"));
        } catch (UnknownHostException e) {
            return Optional.empty();
        }
    }

    /**
     * Normalizes a host for comparison. IPv6 addresses are converted to canonical form, and host names are converted to
     * lower case.
     */
    public static String canonical(String text) {
        String bare = withoutBrackets(text.strip());
        return bare.indexOf(':') < 0
                ? bare.toLowerCase(java.util.Locale.ROOT)
                : parse(bare).map(InetAddress::getHostAddress).orElse(bare);
    }

    public static String withoutBrackets(String text) {
        return text.length() > 2 && text.startsWith("[") && text.endsWith("]")
                ? text.substring(1, text.length() - 1)
                : text;
    }

    /**
     * Returns the address with the given bytes. It has neither a host name nor a zone, and an IPv4-mapped address becomes an IPv4 address.
     *
     * @throws IllegalArgumentException unless there are 4 or 16 bytes
     */
    public static InetAddress fromBytes(byte[] bytes) {
        try {
            return InetAddress.getByAddress(bytes);
        } catch (UnknownHostException e) {
            throw new IllegalArgumentException("an IP address must have 4 or 16 bytes, not " + bytes.length, e);
        }
    }

    /** Formats a host name or an IP address as {@code host:port}, with brackets around an IPv6 address. */
    public static String withPort(String host, int port) {
        return (host.indexOf(':') < 0 ? host : "[" + host + "]") + ":" + port;
    }

    /** Formats an address as browsers write it in a URL and in the {@code Host} header. An IPv6 address is in brackets. */
    public static String toHost(InetAddress address) {
        String text = toText(address);
        return text.indexOf(':') < 0 ? text : "[" + text + "]";
    }

    /** Formats an address for people. An IPv6 address has no zone, and omits its longest run of zeros (RFC 5952, 4). */
    public static String toText(InetAddress address) {
        String text = fromBytes(address.getAddress()).getHostAddress();
        if (text.indexOf(':') < 0) {
            return text;
        }
        List<String> groups = List.of(text.split(":", -1));
        for (int zeros = groups.size(); zeros > 1; zeros--) {
            int start = Collections.indexOfSubList(groups, Collections.nCopies(zeros, "0"));
            if (start >= 0) {
                return String.join(":", groups.subList(0, start)) + "::"
                        + String.join(":", groups.subList(start + zeros, groups.size()));
            }
        }
        return text;
    }

    /** Parses the output of {@link #toHost}. Returns empty for a name, and for any other spelling of an address. */
    public static Optional<InetAddress> parseHost(String host) {
        Optional<InetAddress> address = parse(host);
        return address.isPresent() && toHost(address.get()).equals(host) ? address : Optional.empty();
    }
}
