package io.scrimplb.proxy.transport.address;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.HexFormat;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * An IP network as people write it. Every setting, flag, address list and ban is read by {@link #parse}, so that a text
 * means the same everywhere.
 *
 * @param address the address as written; bits after the prefix are not cleared
 * @param prefixLength 0 to 32 for IPv4, 0 to 128 for IPv6
 */
public record IpNetwork(InetAddress address, int prefixLength) {
    private static final Pattern PREFIX_LENGTH = Pattern.compile("[0-9]{1,3}");

    /** Number of bits that precede an IPv4 address in its mapped form (RFC 4291, 2.5.5.2). */
    private static final int MAPPED_BITS = 96;

    /**
     * Parses a network such as {@code 10.0.0.0/24} or {@code fd00::/8}, or a single address. Returns empty for any
     * other text, and never looks up a name. Leading zeros are decimal, as in published block lists.
     *
     * <p>An IPv4-mapped address is an IPv4 address, so {@code ::ffff:10.0.0.0/120} and {@code ::ffff:10.0.0.0/24} both
     * mean {@code 10.0.0.0/24}. A prefix length from 33 to 95 fits neither way of counting, and is refused. Counted in
     * IPv6 bits, it would cover every IPv4 address.
     */
    public static Optional<IpNetwork> parse(String text) {
        int slash = text.indexOf('/');
        byte[] bytes = bytesOf(slash < 0 ? text : text.substring(0, slash));
        if (bytes == null
                || (slash >= 0
                        && !PREFIX_LENGTH.matcher(text.substring(slash + 1)).matches())) {
            return Optional.empty();
        }
        InetAddress address;
        try {
            address = InetAddress.getByAddress(bytes);
        } catch (UnknownHostException e) {
            throw new IllegalStateException("Netty returned an address of " + bytes.length + " bytes", e);
        }
        int bits = address.getAddress().length * Byte.SIZE;
        int length = slash < 0 ? bits : Integer.parseInt(text.substring(slash + 1));
        boolean isMapped = bits < bytes.length * Byte.SIZE;
        if (isMapped && length >= MAPPED_BITS) {
            length -= MAPPED_BITS;
        }
        return length <= bits ? Optional.of(new IpNetwork(address, length)) : Optional.empty();
    }

    private static byte @Nullable [] bytesOf(String written) {
        String literal =
                written.startsWith("[") && written.endsWith("]") ? written.substring(1, written.length() - 1) : written;
        // Netty would ignore a zone such as %eth0, and so admit the same address on every interface.
        if (literal.contains("%") || literal.startsWith("[")) {
            return null;
        }
        int tail = literal.lastIndexOf(':') + 1;
        if (tail == 0 || literal.indexOf('.', tail) < 0) {
            return NetUtil.createByteArrayFromIpAddressString(literal);
        }
        // Netty refuses 64:ff9b::10.0.0.1, and takes ::10.0.0.1 for ::ffff:10.0.0.1. It reads both correctly in
        // hexadecimal.
        byte[] ipv4 = NetUtil.createByteArrayFromIpAddressString(literal.substring(tail));
        if (ipv4 == null) {
            return null;
        }
        HexFormat hex = HexFormat.of();
        return NetUtil.createByteArrayFromIpAddressString(
                literal.substring(0, tail) + hex.formatHex(ipv4, 0, 2) + ":" + hex.formatHex(ipv4, 2, 4));
    }
}
