package io.scrimplb.app.platform.process;

import io.scrimplb.app.model.application.ApplicationProtocol;
import java.io.BufferedReader;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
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
import java.util.StringTokenizer;

/**
 * Lists sockets by reading Linux's {@code /proc/net}; see proc(5). The lists cover all users in the current network
 * namespace. On other operating systems, the lists are empty. Stateless.
 */
public final class SocketTable {

    private static final Path TABLES = Path.of("/proc/net");
    private static final List<String> TCP_TABLES = List.of("tcp", "tcp6");
    private static final List<String> UDP_TABLES = List.of("udp", "udp6");

    /** Columns of the tables. */
    private static final int LOCAL = 1;

    private static final int STATE = 3;
    private static final int USER = 7;
    private static final int INODE = 9;

    private static final String LISTENING = "0A";
    private static final String UNCONNECTED = "07";
    private static final int WORD_DIGITS = 8;
    private static final String IN_USE = "inuse ";

    /** We read only the first 64 bytes of {@code sockstat}, because the TCP socket count is near the top. */
    private static final int COUNTS_BYTES = 64;

    private SocketTable() {}

    /**
     * One socket.
     *
     * @param userId the id of the user who opened the socket
     */
    public record Entry(InetSocketAddress local, String userId, String inode) {}

    /** Returns whether the socket tables are readable on this system. */
    public static boolean isAvailable() {
        return Files.isReadable(TABLES.resolve("tcp"));
    }

    /** Returns the TCP sockets that listen on a port, or an empty list if the tables cannot be read. */
    public static List<Entry> tcpListeners(int port) {
        return onPort(port, TCP_TABLES);
    }

    /** Returns the unconnected UDP sockets on a port, or an empty list if the tables cannot be read. */
    public static List<Entry> udpListeners(int port) {
        return onPort(port, UDP_TABLES);
    }

    private static List<Entry> onPort(int port, List<String> tables) {
        return listeners(tables).stream()
                .filter(entry -> entry.local().getPort() == port)
                .toList();
    }

    static List<String> tables(boolean udp) {
        return udp ? UDP_TABLES : TCP_TABLES;
    }

    /**
     * Returns the listening sockets in the given {@link #tables}, or an empty list if any table cannot be read. Reading
     * a table takes up to a millisecond.
     */
    static List<Entry> listeners(List<String> tables) {
        List<Entry> found = new ArrayList<>();
        for (String table : tables) {
            try {
                // The kernel lists listening TCP sockets first, so stop at the first socket in another state. The table
                // can be very long.
                boolean tcp = table.startsWith("tcp");
                found.addAll(read(table, tcp ? LISTENING : UNCONNECTED, tcp));
            } catch (IOException e) {
                // Discard the partial result. Callers would wrongly assume that it is complete.
                return List.of();
            }
        }
        return found;
    }

    /**
     * Returns true if the address is on this machine and the kernel's socket table shows no UDP socket for it. Returns
     * false for a remote address, or if the table is unavailable.
     */
    public static boolean isUdpPortClosed(InetSocketAddress target) {
        return isAvailable()
                && PortWatch.isLocal(target.getAddress())
                && udpListenersAt(target).isEmpty();
    }

    /** Returns the TCP sockets that would accept a connection to an address. */
    public static List<Entry> tcpListenersAt(InetSocketAddress target) {
        return receivers(target.getAddress(), tcpListeners(target.getPort()));
    }

    /** Returns the UDP sockets that would receive a datagram sent to an address. */
    public static List<Entry> udpListenersAt(InetSocketAddress target) {
        return receivers(target.getAddress(), udpListeners(target.getPort()));
    }

    /** Returns whether a socket would receive the traffic of this protocol that is sent to an address. */
    public static boolean hasListener(InetSocketAddress target, ApplicationProtocol protocol) {
        List<Entry> listeners = protocol.usesTcp() ? tcpListenersAt(target) : udpListenersAt(target);
        return !listeners.isEmpty();
    }

    /** An exact match takes precedence over a socket that is bound to the wildcard address. */
    private static List<Entry> receivers(InetAddress host, List<Entry> all) {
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

    /**
     * Reads the entries of a kernel socket table that are in the given state.
     *
     * @param first true if all matches are at the top of the table. Reading then stops at the first line that does not
     *     match
     */
    private static List<Entry> read(String table, String state, boolean first) throws IOException {
        List<Entry> found = new ArrayList<>();
        try (BufferedReader lines = Files.newBufferedReader(TABLES.resolve(table), StandardCharsets.US_ASCII)) {
            // Skip the header line.
            lines.readLine();
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                String[] columns = line.contains(state) ? columns(line) : new String[0];
                if (columns.length > INODE && columns[STATE].equals(state)) {
                    found.add(new Entry(address(columns[LOCAL]), columns[USER], columns[INODE]));
                } else if (first) {
                    break;
                }
            }
        } catch (NoSuchFileException e) {
            // This system is not Linux or has no IPv6.
        }
        return found;
    }

    private static String[] columns(String line) {
        StringTokenizer words = new StringTokenizer(line, " ");
        List<String> columns = new ArrayList<>();
        while (columns.size() <= INODE && words.hasMoreTokens()) {
            columns.add(words.nextToken());
        }
        return columns.toArray(new String[0]);
    }

    /**
     * Returns the numbers of TCP sockets as an opaque string, or an empty string if they are unavailable. Comparing
     * two results is a cheap way to detect changes without reading a socket table.
     */
    static String counts() {
        StringBuilder counts = new StringBuilder();
        for (String file : List.of("sockstat", "sockstat6")) {
            try (InputStream in = new FileInputStream(TABLES + "/" + file)) {
                String text = new String(in.readNBytes(COUNTS_BYTES), StandardCharsets.ISO_8859_1);
                // The first count is in a line such as "TCP: inuse 5 orphan 0".
                int start = text.indexOf(IN_USE);
                if (start >= 0) {
                    counts.append(new StringTokenizer(text.substring(start + IN_USE.length())).nextToken())
                            .append(' ');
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
