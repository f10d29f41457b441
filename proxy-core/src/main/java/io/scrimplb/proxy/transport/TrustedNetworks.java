package io.scrimplb.proxy.transport;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;

/** An immutable set of IP networks, such as the proxies that are trusted to report client addresses. */
public final class TrustedNetworks {
    public static final TrustedNetworks NONE = new TrustedNetworks(List.of());

    /** Contains every address. */
    public static final TrustedNetworks ALL =
            new TrustedNetworks(List.of(new Network(new byte[4], 0), new Network(new byte[16], 0)));

    private record Network(byte[] address, int prefixBits) {}

    private final List<Network> networks;

    private TrustedNetworks(List<Network> networks) {
        this.networks = networks;
    }

    /**
     * @param cidrs networks such as {@code 10.0.0.0/8} or {@code fd00::/8}, or single addresses
     * @throws IllegalArgumentException if an entry is invalid
     */
    public static TrustedNetworks parse(List<String> cidrs) {
        List<Network> parsed = new ArrayList<>();
        for (String cidr : cidrs) {
            parsed.add(parse(cidr));
        }
        return parsed.isEmpty() ? NONE : new TrustedNetworks(List.copyOf(parsed));
    }

    public boolean contains(InetAddress address) {
        if (networks.isEmpty()) {
            return false;
        }
        byte[] bytes = address.getAddress();
        for (Network network : networks) {
            if (matches(network, bytes)) {
                return true;
            }
        }
        return false;
    }

    private static Network parse(String cidr) {
        int slash = cidr.indexOf('/');
        String literal = slash < 0 ? cidr : cidr.substring(0, slash);
        // Accept only IP literals, because trust must not depend on DNS.
        InetAddress parsed = NetUtil.createInetAddressFromIpAddressString(literal);
        if (parsed == null) {
            throw new IllegalArgumentException("not a network in CIDR form: " + cidr);
        }
        byte[] address = parsed.getAddress();
        int bits = address.length * 8;
        if (slash >= 0) {
            String prefix = cidr.substring(slash + 1);
            bits = prefix.matches("[0-9]{1,3}") ? Integer.parseInt(prefix) : -1;
        }
        if (bits < 0 || bits > address.length * 8) {
            throw new IllegalArgumentException("invalid prefix length: " + cidr);
        }
        return new Network(address, bits);
    }

    private static boolean matches(Network network, byte[] address) {
        if (address.length != network.address.length) {
            return false;
        }
        int whole = network.prefixBits / 8;
        for (int i = 0; i < whole; i++) {
            if (address[i] != network.address[i]) {
                return false;
            }
        }
        int rest = network.prefixBits % 8;
        return rest == 0 || ((address[whole] ^ network.address[whole]) & (0xff << (8 - rest)) & 0xff) == 0;
    }
}
