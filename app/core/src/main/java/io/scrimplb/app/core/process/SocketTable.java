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
 * The sockets of all users in the network namespace of this process, from Linux's {@code /proc/net} (proc(5)). On other systems all lists
 * are empty. Stateless.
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
     * @param userId of the user who opened it
     */
    public record Entry(InetSocketAddress local, InetSocketAddress remote, String userId, String inode) {}

    /** Whether this system has the tables. */
    public static boolean isAvailable() {
        return Files.isReadable(TABLES.resolve("tcp"));
    }

    /** The TCP sockets that listen on a port. Empty if the tables cannot be read. */
    public static List<Entry> listeners(int port) {
        return listeners(port, false);
    }

    /** The same for either protocol. A UDP socket listens if it is not connected. */
    public static List<Entry> listeners(int port, boolean udp) {
        return listeners(tables(udp)).stream()
                .filter(entry -> entry.local().getPort() == port)
                .toList();
    }

    static List<String> tables(boolean udp) {
        return udp ? List.of("udp", "udp6") : List.of("tcp", "tcp6");
    }

    /** The sockets that listen in some of the {@link #tables}. Each takes up to a millisecond. Empty if one cannot be read. */
    static List<Entry> listeners(List<String> tables) {
        List<Entry> found = new ArrayList<>();
        for (String table : tables) {
            try {
                found.addAll(
                        table.startsWith("udp")
                                ? read(table, columns -> columns[STATE].equals(UNCONNECTED), false)
                                // The listeners come first. After them, the table has a line for every connection of
                                // the host.
                                : read(table, columns -> columns[STATE].equals(LISTENING), true));
            } catch (IOException e) {
                // A part of the listeners would mislead.
                return List.of();
            }
        }
        return found;
    }

    /** The listeners that may get a connection to an address of this host. As in the kernel, an exact address beats a wildcard. */
    public static List<Entry> listeners(InetSocketAddress target) {
        return listeners(target, false);
    }

    /**
     * Whether it is sure that no program gets the datagrams for an address. Only an address of this machine can be sure, because an
     * application need not answer a datagram.
     */
    public static boolean isUdpPortClosed(InetSocketAddress target) {
        return isAvailable()
                && PortWatch.isLocal(target.getAddress())
                && listeners(target, true).isEmpty();
    }

    /** As {@link #listeners(InetSocketAddress)}, for either protocol. */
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

    /** The UDP sockets for IPv4. */
    public static List<Entry> datagramSockets() throws IOException {
        return read("udp", columns -> true, false);
    }

    /** @param first whether the wanted lines come before all others */
    private static List<Entry> read(String table, Predicate<String[]> wanted, boolean first) throws IOException {
        List<Entry> found = new ArrayList<>();
        try (BufferedReader lines = Files.newBufferedReader(TABLES.resolve(table), StandardCharsets.US_ASCII)) {
            // The headings.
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
            // Another system than Linux, or no IPv6.
            return List.of();
        }
        return found;
    }

    /** The host is written as words of 32 bits in the byte order of the processor, such as {@code 0100007F:2516}. */
    /**
     * The numbers of sockets by kind, as a text that only serves for comparing; empty if they are unknown. Much cheaper than a table, for which
     * the kernel searches all its hash buckets.
     */
    static String counts() {
        StringBuilder counts = new StringBuilder();
        for (String file : List.of("sockstat", "sockstat6")) {
            try {
                for (String line : Files.readAllLines(TABLES.resolve(file), StandardCharsets.US_ASCII)) {
                    // "TCP: inuse 5 orphan 0 …"
                    int end = line.indexOf(' ', line.indexOf("inuse ") + "inuse ".length());
                    counts.append(line, 0, end < 0 ? line.length() : end);
                }
            } catch (IOException e) {
                // Another system than Linux, or no IPv6.
            }
        }
        return counts.toString();
    }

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
