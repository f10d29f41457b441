package io.scrimplb.membership.transport;

import io.scrimplb.membership.ClusterProblem;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Detects a network path that silently drops large packets, known as a path MTU black hole (RFC 2923, 2.1). Used by one
 * thread.
 *
 * <p>A member can join over such a path, because joining needs only small packets. Its first large message then stalls
 * the connection, and it is removed from the cluster. Java cannot reduce a connection's packet size, so the operator
 * has to lower the MTU.
 */
final class BlackHoleDetector {
    /** A payload size that fits in one packet on every path. RFC 8200, 5 guarantees 1,280 bytes including headers. */
    static final int SMALL_BYTES = 1_200;

    /**
     * Three TCP retransmission timeouts in a row indicate dropped packets. They take about 1.5 s, well within the 2.5 s
     * heartbeat timeout.
     */
    private static final int TIMEOUTS = 3;

    /** Maximum number of addresses to warn about. Each is remembered, so that its warning is not repeated. */
    private static final int MAX_REPORTED = 1_000;

    private static final int SAFE_MTU = 1_280;

    /** The kernel's socket tables. Java's sockets are usually in the IPv6 table, even for IPv4 connections. */
    private static final List<Path> TABLES = List.of(Path.of("/proc/net/tcp6"), Path.of("/proc/net/tcp"));

    /**
     * A connection that recently sent a large message.
     *
     * @param readNanos the {@link System#nanoTime()} at which it last received data
     */
    record Suspect(InetSocketAddress local, InetSocketAddress remote, long readNanos) {
        /**
         * Returns whether large packets seem to be dropped: our data is stuck in the send queue, but the peer's data
         * still arrives. The second condition rules out a peer that is simply down.
         */
        boolean losesBigPackets(SendQueue queue, long nowNanos) {
            if (queue.bytes() <= SMALL_BYTES || queue.timeouts() < TIMEOUTS) {
                return false;
            }
            return nowNanos - readNanos < queue.leastStuckNanos();
        }
    }

    /**
     * The kernel's send queue for a connection, read from {@code /proc/net/tcp} because Java has no API for it.
     *
     * @param bytes the number of unacknowledged bytes
     * @param timeouts the number of consecutive retransmission timeouts
     */
    record SendQueue(long bytes, int timeouts) {
        /** Columns of the table, counted from 0 after the two addresses. */
        private static final int QUEUES = 1;

        private static final int TIMEOUTS = 3;
        private static final int HEX = 16;
        private static final HexFormat DIGITS = HexFormat.of().withUpperCase();

        /**
         * Prefix of an IPv4-mapped IPv6 address (RFC 4291, 2.5.5.2). Java's IPv4 connections appear in this form in the
         * socket table.
         */
        private static final String IPV4_MAPPED = "0000000000000000FFFF0000";

        /** Linux's minimum initial retransmission timeout, which doubles on each retry. */
        private static final long FIRST_TIMEOUT_NANOS = 200_000_000;

        /** Timeouts stop growing at two minutes. */
        private static final int MAX_DOUBLINGS = 9;

        /** Returns a lower bound on the time since the peer last acknowledged data. */
        long leastStuckNanos() {
            return FIRST_TIMEOUT_NANOS * ((1L << Math.min(timeouts, MAX_DOUBLINGS)) - 1);
        }

        /**
         * Looks up the given connections' send queues in the kernel's socket table. The table can be huge, so reading
         * stops as soon as all are found.
         *
         * @param lines the lines of {@code /proc/net/tcp} or {@code /proc/net/tcp6}
         */
        static Map<Suspect, SendQueue> find(Stream<String> lines, List<Suspect> suspects) {
            Map<String, Suspect> byEnds = new HashMap<>();
            for (Suspect suspect : suspects) {
                String local = hex(suspect.local());
                String remote = hex(suspect.remote());
                byEnds.put(local + " " + remote, suspect);
                byEnds.put(IPV4_MAPPED + local + " " + IPV4_MAPPED + remote, suspect);
            }
            Map<Suspect, SendQueue> queues = new HashMap<>();
            Iterator<String> rest = lines.iterator();
            while (queues.size() < suspects.size() && rest.hasNext()) {
                String line = rest.next();
                // Each line has the form "<number>: <local address> <remote address> <other columns>".
                int start = line.indexOf(": ") + 2;
                int end = line.indexOf(' ', line.indexOf(' ', start) + 1);
                Suspect suspect = end > start ? byEnds.get(line.substring(start, end)) : null;
                if (suspect != null) {
                    queues.put(suspect, parse(line.substring(end + 1)));
                }
            }
            return queues;
        }

        private static SendQueue parse(String columns) {
            String[] fields = columns.split(" ");
            return new SendQueue(
                    Long.parseLong(fields[QUEUES].substring(0, fields[QUEUES].indexOf(':')), HEX),
                    Integer.parseInt(fields[TIMEOUTS], HEX));
        }

        /**
         * Formats an address as it appears in {@code /proc/net/tcp} on a little-endian machine. The bytes of each
         * 32-bit word are reversed.
         */
        private static String hex(InetSocketAddress address) {
            byte[] bytes = address.getAddress().getAddress();
            StringBuilder text = new StringBuilder();
            for (int word = 0; word < bytes.length; word += Integer.BYTES) {
                for (int i = Integer.BYTES - 1; i >= 0; i--) {
                    DIGITS.toHexDigits(text, bytes[word + i]);
                }
            }
            return text + ":" + DIGITS.toHexDigits((short) address.getPort());
        }
    }

    private final Set<InetAddress> reported = new HashSet<>();

    /**
     * Returns operator warnings for the connections that lose large packets. Each remote address is reported only once.
     */
    List<ClusterProblem> check(List<Suspect> suspects) {
        List<ClusterProblem> messages = new ArrayList<>();
        List<Suspect> unreported = suspects.stream()
                .filter(suspect -> !reported.contains(suspect.remote().getAddress()))
                .toList();
        if (unreported.isEmpty()) {
            // There is nothing to check, so avoid reading the kernel's socket table, which is slow on a host with many
            // connections.
            return messages;
        }
        Map<Suspect, SendQueue> queues = sendQueues(unreported);
        for (Suspect suspect : unreported) {
            SendQueue queue = queues.get(suspect);
            boolean stuck = queue != null && suspect.losesBigPackets(queue, System.nanoTime());
            if (stuck
                    && reported.size() < MAX_REPORTED
                    && reported.add(suspect.remote().getAddress())) {
                messages.add(problem(suspect));
            }
        }
        return messages;
    }

    private static Map<Suspect, SendQueue> sendQueues(List<Suspect> suspects) {
        Map<Suspect, SendQueue> queues = new HashMap<>();
        for (Path table : TABLES) {
            List<Suspect> missing = suspects.stream()
                    .filter(suspect -> !queues.containsKey(suspect))
                    .toList();
            try (BufferedReader reader = Files.newBufferedReader(table, StandardCharsets.US_ASCII)) {
                queues.putAll(SendQueue.find(reader.lines(), missing));
            } catch (IOException | UncheckedIOException e) {
                // Skip this table. It does not exist if the system is not Linux or has no IPv6.
            }
        }
        return queues;
    }

    private static ClusterProblem problem(Suspect suspect) {
        return ClusterProblem.Kind.PACKETS_LOST.of(
                "large packets to " + suspect.remote().getAddress().getHostAddress() + " are being dropped",
                "lower the MTU of "
                        + networkInterface(suspect.local().getAddress()) + " to " + SAFE_MTU
                        + ", or allow ICMP 'fragmentation needed' in the firewalls on the path");
    }

    private static String networkInterface(InetAddress local) {
        try {
            NetworkInterface found = NetworkInterface.getByInetAddress(local);
            return found == null ? "this host" : found.getName() + " (" + found.getMTU() + ")";
        } catch (SocketException e) {
            return "this host";
        }
    }
}
