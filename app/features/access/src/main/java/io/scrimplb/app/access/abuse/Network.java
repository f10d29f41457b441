package io.scrimplb.app.access.abuse;

import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.membership.AddressRange;
import io.scrimplb.proxy.transport.address.IpNetwork;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.regex.Pattern;

/**
 * An address or network that can be banned, stored as 128 bits. IPv4 addresses use the IPv4-mapped form (RFC 4291,
 * 2.5.5.2).
 *
 * @param high the upper 64 bits. Bits beyond the prefix are cleared, both here and in {@code low}
 * @param length the prefix length; for IPv4, this is the usual length plus 96
 */
public record Network(long high, long low, int length) implements Comparable<Network> {

    static final int BITS = 128;

    /** Number of bits that precede the IPv4 address in its mapped form. */
    static final int MAPPED_BITS = 96;

    private static final long MAPPED = 0xffffL << 32;

    /** The upper 64 bits of 64:ff9b::/96, the prefix to which a NAT64 translator maps all IPv4 clients (RFC 6052). */
    private static final long NAT64 = 0x0064_ff9bL << 32;

    /** The largest IPv4 network that can be banned is a /8. A larger ban is almost certainly a mistake. */
    private static final int WIDEST_IPV4 = 8;

    private static final int WIDEST_IPV6 = 16;

    /** Finds the longest run of two or more zero groups in an IPv6 address, which is the part to abbreviate as "::". */
    private static final Pattern ZEROS = Pattern.compile("(?:^|:)(0(?::0)+)(?::|(?=/)|$)(?!.*\\b\\1:0\\b)");

    public Network {
        high &= highMask(length);
        low &= lowMask(length);
        if (length > BITS || length < (isIpv4(high, low) ? MAPPED_BITS + WIDEST_IPV4 : WIDEST_IPV6)) {
            throw new IllegalArgumentException(
                    "would lock out much of the Internet; the largest network that can be banned is /" + WIDEST_IPV4
                            + " for IPv4 and /" + WIDEST_IPV6
                            + " for IPv6. To admit only certain networks, use the 'allow' filter");
        }
    }

    /**
     * Parses {@code 203.0.113.7}, {@code 203.0.113.0/24} or {@code 2001:db8::/32}.
     *
     * @throws IllegalArgumentException if it cannot be banned; the message says why
     */
    public static Network parse(String text) {
        IpNetwork network = IpNetwork.parse(text)
                .orElseThrow(() -> new IllegalArgumentException(QuotedText.quote(text)
                        + " is not an IP address or network, such as 203.0.113.7 or 2001:db8::/48"));
        try {
            return of(
                    network.address(),
                    network.prefixLength() + (network.address() instanceof Inet4Address ? MAPPED_BITS : 0));
        } catch (IllegalArgumentException wide) {
            throw new IllegalArgumentException(text + " " + wide.getMessage(), wide);
        }
    }

    static Network of(InetAddress address, int length) {
        if (address instanceof Inet4Address ipv4) {
            return new Network(0, low(ipv4), length);
        }
        ByteBuffer bytes = ByteBuffer.wrap(address.getAddress());
        return new Network(bytes.getLong(), bytes.getLong(), length);
    }

    /**
     * Returns the lower 64 bits of the IPv4-mapped address {@code ::ffff:a.b.c.d}. This uses {@code
     * Inet4Address.hashCode()}, which returns the 32 address bits, because {@code getAddress()} would allocate an
     * array.
     */
    static long low(Inet4Address address) {
        return MAPPED | Integer.toUnsignedLong(address.hashCode());
    }

    static long highMask(int length) {
        return length <= 0 ? 0 : -1L << Long.SIZE - Math.min(length, Long.SIZE);
    }

    static long lowMask(int length) {
        return highMask(length - Long.SIZE);
    }

    static boolean isIpv4(long high, long low) {
        return high == 0 && (low & lowMask(MAPPED_BITS)) == MAPPED;
    }

    /**
     * Widens an IPv6 address to its /64 network, because one client usually controls all of those addresses (RFC 6177).
     * IPv4 addresses, NAT64 addresses and networks wider than /64 are returned unchanged.
     */
    Network ofClient() {
        return high == 0 || high == NAT64 ? this : new Network(high, low, Math.min(length, Long.SIZE));
    }

    /** Converts this network to an address range, using the unmapped form for IPv4. */
    AddressRange range() {
        byte[] bytes =
                ByteBuffer.allocate(2 * Long.BYTES).putLong(high).putLong(low).array();
        return new AddressRange(IpLiteral.fromBytes(bytes), length - (isIpv4(high, low) ? MAPPED_BITS : 0));
    }

    /** Returns the address and the prefix length as 34 hexadecimal digits. */
    String toHex() {
        HexFormat hex = HexFormat.of();
        return hex.toHexDigits(high) + hex.toHexDigits(low) + hex.toHexDigits((byte) length);
    }

    static Network fromHex(String key) {
        return new Network(
                HexFormat.fromHexDigitsToLong(key, 0, 16),
                HexFormat.fromHexDigitsToLong(key, 16, 32),
                HexFormat.fromHexDigits(key, 32, 34));
    }

    @Override
    public int compareTo(Network other) {
        return compare(high, low, length, other.high, other.low, other.length);
    }

    static int compare(long high, long low, int length, long otherHigh, long otherLow, int otherLength) {
        int order = high != otherHigh ? Long.compareUnsigned(high, otherHigh) : Long.compareUnsigned(low, otherLow);
        return order != 0 ? order : Integer.compare(length, otherLength);
    }

    /** Returns the standard text form. IPv6 addresses are abbreviated as specified in RFC 5952. */
    @Override
    public String toString() {
        String text = range().toString();
        return isIpv4(high, low) ? text : ZEROS.matcher(text).replaceFirst("::");
    }
}
