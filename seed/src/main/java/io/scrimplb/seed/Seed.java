package io.scrimplb.seed;

import io.scrimplb.io.Authority;
import io.scrimplb.io.IpLiteral;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * An address to contact in order to join the cluster.
 *
 * @param address a host name or an IP address, without brackets
 * @param port the cluster port, from 1 to 65535
 * @param updated when the address was last published, or null if unknown
 */
public record Seed(String address, int port, @Nullable Instant updated) {
    /** The default cluster port. */
    public static final int DEFAULT_PORT = 9999;

    /**
     * Validates the seed and removes any brackets from its address.
     *
     * @throws IllegalArgumentException if the address is blank or the port is out of range
     */
    public Seed {
        address = IpLiteral.withoutBrackets(address.strip());
        if (address.isEmpty()) {
            throw new IllegalArgumentException("a seed needs an address");
        }
        if (port < 1 || port > 65535) {
            throw new IllegalArgumentException("port " + port + " of seed " + address + " is not between 1 and 65535");
        }
    }

    /**
     * Parses {@code host}, {@code host:port}, {@code [v6]}, {@code [v6]:port} or a bare IPv6 address.
     *
     * @throws IllegalArgumentException with a one-line message if the text has none of these forms
     */
    public static Seed parse(String text, int defaultPort) {
        String trimmed = text.strip();
        if (trimmed.startsWith("[") && trimmed.indexOf(']') < 0) {
            throw new IllegalArgumentException("'" + text + "' has no closing bracket");
        }
        Authority parts = Authority.split(trimmed);
        return new Seed(
                checked(parts.host(), text),
                parts.port().map(digits -> port(digits)).orElse(defaultPort),
                null);
    }

    private static String checked(String host, String text) {
        boolean bracketed = host.startsWith("[");
        String bare = IpLiteral.withoutBrackets(host);
        boolean address = IpLiteral.parse(bare).isPresent();
        if (bare.indexOf(':') >= 0 ? !address : bracketed || !bare.matches("[A-Za-z0-9_]([A-Za-z0-9_.-]*)")) {
            throw new IllegalArgumentException("'" + text + "' is not HOST, HOST:PORT or [IPv6]:PORT");
        }
        return bare;
    }

    /**
     * Parses a port number from 1 to 65535.
     *
     * @throws IllegalArgumentException if the text is not a valid port
     */
    public static int port(String text) {
        String digits = text.strip();
        int port = digits.matches("\\d{1,5}") ? Integer.parseInt(digits) : 0;
        if (port < 1 || port > 65535) {
            throw new IllegalArgumentException("'" + text + "' is not a port between 1 and 65535");
        }
        return port;
    }

    /**
     * Returns whether both seeds have the same address and port. Different spellings of an address count as equal, and
     * timestamps are ignored.
     */
    public boolean sameMember(Seed other) {
        return port == other.port && member().equals(other.member());
    }

    /** Returns the address and port in a canonical form for comparison. */
    String member() {
        return IpLiteral.canonical(address) + " " + port;
    }

    /** Returns {@code address:port}, with an IPv6 address in brackets. */
    public String hostPort() {
        return IpLiteral.withPort(address, port);
    }
}
