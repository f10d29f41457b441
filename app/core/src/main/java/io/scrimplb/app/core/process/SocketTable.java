package io.scrimplb.app.core.process;

import java.io.BufferedReader;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Predicate;

/**
 * Lists sockets by reading Linux's {@code /proc/net}; see proc(5). The lists cover all users in the current network
 * namespace. On other operating systems, the lists are empty. Stateless.
 */
public final class SocketTable {

    private static final Path TABLES = Path.of("/proc/net");

    /** Columns of the tables. */
    private static final int LOCAL = 1;

    private static final int REMOTE = 2;
    private static final int STATE = 3;
    private static final int USER = 7;
    private static final int INODE = 9;

    private static final String LISTENING = "0A";
    private static final String UNCONNECTED = "07";
    private static final int WORD_DIGITS = 8;

    private SocketTable() {}

    /**
     * One socket.
     *
     * @param userId the id of the user who opened the socket
     */
    public record Entry(InetSocketAddress local, InetSocketAddress remote, String userId, String inode) {}

    /** Returns whether the socket tables are readable on this system. */
    public static boolean isAvailable() {
        return Files.isReadable(TABLES.resolve("tcp"));
    }

    /** Returns the TCP sockets listening on a port, or an empty list if the tables cannot be read. */
    public static List<Entry> listeners(int port) {
        return listeners(port, false);
    }

    /** Returns the TCP or UDP sockets listening on a port. An unconnected UDP socket counts as listening. */
    public static List<Entry> listeners(int port, boolean udp) {
        return listeners(tables(udp)).stream()
                .filter(entry -> entry.local().getPort() == port)
                .toList();
    }

    static List<String> tables(boolean udp) {
        return udp ? List.of("udp", "udp6") : List.of("tcp", "tcp6");
    }

    /**
     * Returns the listening sockets in the given {@link #tables}, or an empty list if any table cannot be read. Reading
     * a table takes up to a millisecond.
     */
    static List<Entry> listeners(List<String> tables) {
        List<Entry> found = new ArrayList<>();
        for (String table : tables) {
            try {
                found.addAll(
                        table.startsWith("udp")
                                ? read(table, columns -> columns[STATE].equals(UNCONNECTED), false)
                                // The kernel lists listening TCP sockets first, so stop at the first socket in another
                                // state. The table can be very long.
                                : read(table, columns -> columns[STATE].equals(LISTENING), true));
            } catch (IOException e) {
                // Discard the partial result. Callers would wrongly assume that it is complete.
                return List.of();
            }
        }
        return found;
    }

    /**
     * Returns the TCP listeners that could receive a connection to a local address. As in the kernel, an exact match
     * takes precedence over a wildcard.
     */
    public static List<Entry> listeners(InetSocketAddress target) {
        return listeners(target, false);
    }

    /**
     * Returns true if the address is on this machine and the kernel's socket table shows no UDP socket for it. Returns
     * false for a remote address, or if the table is unavailable.
     */
    public static boolean isUdpPortClosed(InetSocketAddress target) {
        return isAvailable()
                && PortWatch.isLocal(target.getAddress())
                && listeners(target, true).isEmpty();
    }

    /**
     * Returns the TCP or UDP sockets that would receive traffic sent to an address. An exact match takes precedence
     * over a socket bound to the wildcard address.
     */
    public static List<Entry> listeners(InetSocketAddress target, boolean udp) {
        List<Entry> all = listeners(target.getPort(), udp);
        InetAddress host = target.getAddress();
        if (host.isAnyLocalAddress()) {
            return all;
        }
        List<Entry> exact = all.stream()
                .filter(entry -> entry.local().getAddress().equals(host))
                .toList();
        return exact.isEmpty()
                ? all.stream()
                        .filter(entry -> entry.local().getAddress().isAnyLocalAddress())
                        .toList()
                : exact;
    }

    /** Returns all IPv4 UDP sockets. */
    public static List<Entry> datagramSockets() throws IOException {
        return read("udp", columns -> true, false);
    }

    /**
     * Reads the matching entries of a kernel socket table.
     *
     * @param first true if all matches are at the top of the table. Reading then stops at the first line that does not
     *     match
     */
    private static List<Entry> read(String table, Predicate<String[]> wanted, boolean first) throws IOException {
        List<Entry> found = new ArrayList<>();
        try (BufferedReader lines = Files.newBufferedReader(TABLES.resolve(table), StandardCharsets.US_ASCII)) {
            // Skip the header line.
            lines.readLine();
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                String[] columns = line.strip().split(" +", -1);
                if (columns.length > INODE && wanted.test(columns)) {
                    found.add(new Entry(
                            address(columns[LOCAL]), address(columns[REMOTE]), columns[USER], columns[INODE]));
                } else if (first) {
                    break;
                }
            }
        } catch (NoSuchFileException e) {
            // This system is not Linux or has no IPv6.
            return List.of();
        }
        return found;
    }

    /**
     * Returns the machine's socket counts as an opaque string, or an empty string if they are unavailable. Comparing
     * two results is a cheap way to detect changes without reading a socket table.
     */
    static String counts() {
        StringBuilder counts = new StringBuilder();
        for (String file : List.of("sockstat", "sockstat6")) {
            try {
                for (String line : Files.readAllLines(TABLES.resolve(file), StandardCharsets.US_ASCII)) {
                    // A line looks like "TCP: inuse 5 orphan 0 …". Drop everything after the "inuse" count.
                    int end = line.indexOf(' ', line.indexOf("inuse ") + "inuse ".length());
                    counts.append(line, 0, end < 0 ? line.length() : end);
                }
            } catch (IOException e) {
                // This system is not Linux or has no IPv6.
            }
        }
        return counts.toString();
    }

    /** Parses an address, which the kernel prints as hexadecimal 32-bit words in the byte order of the machine. */
    private static InetSocketAddress address(String text) throws UnknownHostException {
        int colon = text.indexOf(':');
        ByteBuffer host = ByteBuffer.allocate(colon / 2).order(ByteOrder.nativeOrder());
        for (int at = 0; at < colon; at += WORD_DIGITS) {
            host.putInt(HexFormat.fromHexDigits(text, at, at + WORD_DIGITS));
        }
        return new InetSocketAddress(
                InetAddress.getByAddress(host.array()), HexFormat.fromHexDigits(text, colon + 1, text.length()));
    }
}
