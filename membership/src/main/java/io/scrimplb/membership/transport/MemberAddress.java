package io.scrimplb.membership.transport;

import io.scrimplb.io.IpLiteral;
import io.scrimplb.io.UntrustedText;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Role;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Optional;
import java.util.UUID;
import org.jgroups.Address;
import org.jgroups.util.ExtendedUUID;

/**
 * Encodes a member's role, name and network address in its JGroups address, so that no separate lookup is needed. Every
 * cluster view carries these addresses, so the encoding is compact: a 1-byte role, a 2-byte port, a 1-byte length, a 4-
 * or 16-byte IP address, and the name.
 *
 * <p>When several members start at once, JGroups waits for the member with the lowest id to create the cluster. Only a
 * load balancer can create a cluster, so load balancers get lower ids than backends.
 */
public final class MemberAddress {
    /** Maximum length of a name in UTF-8 bytes. Longer names are truncated. */
    static final int NAME_BYTES = 48;

    private static final byte[] KEY = {'m'};
    private static final byte LOAD_BALANCER = 1;
    private static final byte BACKEND = 2;

    private MemberAddress() {}

    /**
     * Creates a member's JGroups address.
     *
     * @param unique a UUID that is random or derived from the member's certificate. Its top bit is overwritten to
     *     encode the role
     */
    public static ExtendedUUID create(UUID unique, Role role, String name, InetSocketAddress advertised) {
        UUID id = id(unique, role);
        ExtendedUUID address = new ExtendedUUID(id.getMostSignificantBits(), id.getLeastSignificantBits());
        byte[] ip = advertised.getAddress().getAddress();
        byte[] label = cut(name).getBytes(StandardCharsets.UTF_8);
        ByteBuffer value = ByteBuffer.allocate(4 + ip.length + label.length)
                .put(role == Role.LOAD_BALANCER ? LOAD_BALANCER : BACKEND)
                .putShort((short) advertised.getPort())
                .put((byte) ip.length)
                .put(ip)
                .put(label);
        address.put(KEY, value.array());
        return address;
    }

    /** Builds a member ID by encoding the role in the top bit of the given UUID. */
    public static UUID id(UUID unique, Role role) {
        long high = unique.getMostSignificantBits();
        return new UUID(
                role == Role.LOAD_BALANCER ? high | Long.MIN_VALUE : high & Long.MAX_VALUE,
                unique.getLeastSignificantBits());
    }

    /** Extracts the member's details from a JGroups address. Returns empty if the details are missing or malformed. */
    public static Optional<Member> decode(Address address) {
        if (!(address instanceof ExtendedUUID extended)) {
            return Optional.empty();
        }
        byte[] value = extended.get(KEY);
        if (value == null || value.length < 8 || value.length > 20 + NAME_BYTES) {
            return Optional.empty();
        }
        byte role = value[0];
        int port = Short.toUnsignedInt(ByteBuffer.wrap(value).getShort(1));
        int length = value[3];
        if ((role != LOAD_BALANCER && role != BACKEND) || port == 0 || (length != 4 && length != 16)) {
            return Optional.empty();
        }
        if (value.length < 4 + length || !roleFits(extended, role)) {
            return Optional.empty();
        }
        InetAddress ip = IpLiteral.fromBytes(Arrays.copyOfRange(value, 4, 4 + length));
        String name = new String(value, 4 + length, value.length - 4 - length, StandardCharsets.UTF_8);
        return Optional.of(new Member(
                id(extended),
                cut(name),
                role == LOAD_BALANCER ? Role.LOAD_BALANCER : Role.BACKEND,
                new InetSocketAddress(ip, port)));
    }

    /** Returns whether an address belongs to a load balancer. Returns false if the address is not in this format. */
    public static boolean isLoadBalancer(Address address) {
        if (!(address instanceof ExtendedUUID extended)) {
            return false;
        }
        byte[] value = extended.get(KEY);
        return value != null && value.length > 0 && value[0] == LOAD_BALANCER && roleFits(extended, value[0]);
    }

    /**
     * Returns whether the two copies of the role in a JGroups address agree. One is the top bit of the member id, which
     * is authenticated. The other is the separate {@code role} byte, which could be forged.
     */
    private static boolean roleFits(org.jgroups.util.UUID id, byte role) {
        return id.getMostSignificantBits() < 0 == (role == LOAD_BALANCER);
    }

    /** Returns the member id as a string. */
    public static String id(org.jgroups.util.UUID address) {
        return uuid(address).toString();
    }

    /** Converts a JGroups address to the id of its member. */
    public static UUID uuid(org.jgroups.util.UUID address) {
        return new UUID(address.getMostSignificantBits(), address.getLeastSignificantBits());
    }

    /**
     * Truncates a name to {@link #NAME_BYTES} and makes it safe to log. Characters that could control a terminal or
     * reverse the text are replaced.
     */
    private static String cut(String name) {
        StringBuilder cut = new StringBuilder();
        int bytes = 0;
        for (int point : UntrustedText.printable(name).codePoints().toArray()) {
            bytes += Character.toString(point).getBytes(StandardCharsets.UTF_8).length;
            if (bytes > NAME_BYTES) {
                break;
            }
            cut.appendCodePoint(point);
        }
        return cut.toString();
    }
}
