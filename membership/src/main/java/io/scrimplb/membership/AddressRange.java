package io.scrimplb.membership;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import io.scrimplb.io.IpLiteral;
import java.net.InetAddress;
import java.util.Optional;

/**
 * An IP address or an IP network.
 *
 * @param network first address of the network; bits after the prefix are cleared
 * @param prefixLength 0 to 32 for IPv4, 0 to 128 for IPv6
 */
public record AddressRange(InetAddress network, int prefixLength) {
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
     * Decodes what {@link #toString} wrote into a certificate, a message or a file. Returns empty for any other text,
     * even another spelling of a network. What people write is parsed by the proxy's {@code IpNetwork}.
     */
    public static Optional<AddressRange> decode(String text) {
        String[] parts = text.split("/", 2);
        try {
            return IpLiteral.parse(parts[0])
                    .map(address -> new AddressRange(
                            address,
                            parts.length == 1 ? address.getAddress().length * Byte.SIZE : Integer.parseInt(parts[1])))
                    .filter(range -> range.toString().equals(text));
        } catch (IllegalArgumentException invalidPrefix) {
            return Optional.empty();
        }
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
        return decode(text).orElseThrow(() -> new IllegalArgumentException("invalid address range"));
    }
}
