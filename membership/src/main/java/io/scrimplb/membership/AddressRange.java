package io.scrimplb.membership;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import io.scrimplb.io.IpLiteral;
import java.net.InetAddress;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * An IP address or an IP network.
 *
 * @param network first address of the network; bits after the prefix are cleared
 * @param prefixLength 0 to 32 for IPv4, 0 to 128 for IPv6
 */
public record AddressRange(InetAddress network, int prefixLength) {
    private static final Pattern PREFIX = Pattern.compile("0|[1-9][0-9]{0,2}");

    public AddressRange {
        byte[] bytes = network.getAddress();
        if (prefixLength < 0 || prefixLength > bytes.length * Byte.SIZE) {
            throw new IllegalArgumentException(
                    "prefix length " + prefixLength + " is not between 0 and " + bytes.length * Byte.SIZE);
        }
        for (int i = 0; i < bytes.length; i++) {
            bytes[i] &= (byte) mask(prefixLength, i);
        }
        network = IpLiteral.fromBytes(bytes);
    }

    /**
     * Parses a network such as {@code 10.0.0.0/24} or {@code fd00::/8}, or a single address. Returns empty for any
     * other text.
     */
    public static Optional<AddressRange> parse(String text) {
        int slash = text.indexOf('/');
        // Reject addresses with a zone such as %eth0, because a zone has no meaning on other hosts.
        Optional<InetAddress> address =
                text.indexOf('%') < 0 ? IpLiteral.parse(slash < 0 ? text : text.substring(0, slash)) : Optional.empty();
        if (address.isEmpty()) {
            return Optional.empty();
        }
        int bits = address.get().getAddress().length * Byte.SIZE;
        if (slash < 0) {
            return Optional.of(new AddressRange(address.get(), bits));
        }
        String prefix = text.substring(slash + 1);
        return PREFIX.matcher(prefix).matches() && Integer.parseInt(prefix) <= bits
                ? Optional.of(new AddressRange(address.get(), Integer.parseInt(prefix)))
                : Optional.empty();
    }

    /** Returns whether an address is in this range. An IPv4 address never matches an IPv6 range, and vice versa. */
    public boolean contains(InetAddress address) {
        byte[] ours = network.getAddress();
        byte[] theirs = address.getAddress();
        if (ours.length != theirs.length) {
            return false;
        }
        for (int i = 0; i < ours.length; i++) {
            if (((ours[i] ^ theirs[i]) & mask(prefixLength, i)) != 0) {
                return false;
            }
        }
        return true;
    }

    /** Returns whether the two ranges have an address in common. */
    public boolean overlaps(AddressRange other) {
        return contains(other.network) || other.contains(network);
    }

    /** Returns the range in configuration syntax: {@code 10.0.0.0/24}, or {@code 10.0.0.7} for a single address. */
    @JsonValue
    @Override
    public String toString() {
        String address = network.getHostAddress();
        return prefixLength == network.getAddress().length * Byte.SIZE ? address : address + "/" + prefixLength;
    }

    /** Returns the byte of the network mask at the given index. */
    private static int mask(int prefixLength, int index) {
        int kept = Math.max(0, Math.min(Byte.SIZE, prefixLength - index * Byte.SIZE));
        return 0xff << (Byte.SIZE - kept) & 0xff;
    }

    @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
    static AddressRange fromJson(String text) {
        return parse(text).orElseThrow(() -> new IllegalArgumentException("invalid address range"));
    }
}
