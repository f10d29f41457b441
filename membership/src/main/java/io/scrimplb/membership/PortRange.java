package io.scrimplb.membership;

/**
 * An inclusive range of ports.
 *
 * @param first the lowest port, at least 1
 * @param last the highest port, at most 65535
 */
public record PortRange(int first, int last) {
    private static final int MAX_PORT = 65_535;

    public static final PortRange ALL = new PortRange(1, MAX_PORT);

    public PortRange {
        if (first < 1 || last > MAX_PORT || first > last) {
            throw new IllegalArgumentException("ports " + first + " to " + last + " are not a range within 1 to 65535");
        }
    }

    /** Returns the range that contains only the given port. */
    public static PortRange of(int port) {
        return new PortRange(port, port);
    }

    public boolean contains(int port) {
        return port >= first && port <= last;
    }

    /** Returns the range in configuration syntax, such as {@code 443} or {@code 8000-8999}. */
    @Override
    public String toString() {
        return first == last ? Integer.toString(first) : first + "-" + last;
    }
}
