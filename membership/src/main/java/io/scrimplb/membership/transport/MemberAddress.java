package io.scrimplb.membership.transport;

import io.scrimplb.membership.Member;
import io.scrimplb.membership.Role;
import io.scrimplb.seed.io.IpLiteral;
import io.scrimplb.seed.io.VisibleCharacters;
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
 * Stores a member in its JGroups address, so that role, name and network address are known wherever the JGroups address
 * is. It is sent in views and must be small: one byte of role, two of port, one of length, 4 or 16 of IP address, and
 * the name.
 *
 * <p>The ids of load balancers sort before those of backends. JGroups breaks ties by the lowest address, and a load
 * balancer must never wait for a backend that waits for a load balancer.
 */
public final class MemberAddress {
    /** Longest name, bytes of UTF-8. Longer ones are cut. */
    static final int NAME_BYTES = 48;

    private static final byte[] KEY = {'m'};
    private static final byte LOAD_BALANCER = 1;
    private static final byte BACKEND = 2;

    private MemberAddress() {}

    /**
     * Creates the address of a member.
     *
     * @param unique 128 bits that no other member has, random or derived from its certificate. The first bit is
     *     replaced by the role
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

    /** The id of a member in a role: these 128 bits, the first one replaced by the role. */
    public static UUID id(UUID unique, Role role) {
        long high = unique.getMostSignificantBits();
        return new UUID(
                role == Role.LOAD_BALANCER ? high | Long.MIN_VALUE : high & Long.MAX_VALUE,
                unique.getLeastSignificantBits());
    }

    /** Reads the member from its address. Empty if this program did not create the address. */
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

    /** Whether an id belongs to a load balancer. */
    static boolean isLoadBalancer(UUID id) {
        return id.getMostSignificantBits() < 0;
    }

    /** Whether an address belongs to a load balancer. False if this program did not create it. */
    public static boolean isLoadBalancer(Address address) {
        if (!(address instanceof ExtendedUUID extended)) {
            return false;
        }
        byte[] value = extended.get(KEY);
        return value != null && value.length > 0 && value[0] == LOAD_BALANCER && roleFits(extended, value[0]);
    }

    /**
     * Whether the role matches the id. The connection proves the id; other parts of an address may come from anybody.
     */
    private static boolean roleFits(org.jgroups.util.UUID id, byte role) {
        return id.getMostSignificantBits() < 0 == (role == LOAD_BALANCER);
    }

    /** The id of a member as text. */
    public static String id(org.jgroups.util.UUID address) {
        return uuid(address).toString();
    }

    /** Converts a JGroups address to the id of its member. */
    public static UUID uuid(org.jgroups.util.UUID address) {
        return new UUID(address.getMostSignificantBits(), address.getLeastSignificantBits());
    }

    /**
     * Cuts a name to {@link #NAME_BYTES} and replaces characters that could control a terminal or reverse the text, because
     * it appears in logs.
     */
    private static String cut(String name) {
        StringBuilder cut = new StringBuilder();
        int bytes = 0;
        for (int i = 0; i < name.length(); i += Character.charCount(name.codePointAt(i))) {
            int point = name.codePointAt(i);
            int safe = VisibleCharacters.contains(point) ? point : '?';
            bytes += new String(Character.toChars(safe)).getBytes(StandardCharsets.UTF_8).length;
            if (bytes > NAME_BYTES) {
                break;
            }
            cut.appendCodePoint(safe);
        }
        return cut.toString();
    }
}
