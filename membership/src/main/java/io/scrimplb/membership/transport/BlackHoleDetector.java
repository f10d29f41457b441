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
 * Detects a path that silently drops big packets, a black hole for path MTU discovery (RFC 2923, 2.1). A member can
 * join over such a path with small packets. After its first big message nothing arrives any more, and the others remove
 * it. Java cannot reduce the packet size of a connection, so the operator has to change the MTU. Used by one thread.
 */
final class BlackHoleDetector {
    /** Fits into one packet on every path: RFC 8200, 5 guarantees 1,280 bytes including the headers. */
    static final int SMALL_BYTES = 1_200;

    /**
     * Retransmission timeouts in a row that count as a fault. They take about 1.5 s; members are suspected after 2.5 s.
     */
    private static final int TIMEOUTS = 3;

    /** Addresses that are remembered, so that each is reported once. */
    private static final int MAX_REPORTED = 1_000;

    private static final int SAFE_MTU = 1_280;

    /** Java's sockets are usually in the first one, even for IPv4. */
    private static final List<Path> TABLES = List.of(Path.of("/proc/net/tcp6"), Path.of("/proc/net/tcp"));

    /**
     * Both ends of a connection that recently sent a big message.
     *
     * @param readNanos when it last received something, as {@link System#nanoTime()}
     */
    record Suspect(InetSocketAddress local, InetSocketAddress remote, long readNanos) {
        /** Whether its packets get lost although the other side is alive. A host that has gone also leaves a queue behind. */
        boolean losesBigPackets(SendQueue queue, long nowNanos) {
            if (queue.bytes() <= SMALL_BYTES || queue.timeouts() < TIMEOUTS) {
                return false;
            }
            return nowNanos - readNanos < queue.leastStuckNanos();
        }
    }

    /**
     * The kernel's send queue of a connection, from {@code /proc/net/tcp}. Java has no API for it.
     *
     * @param bytes not acknowledged by the other side
     * @param timeouts retransmission timeouts in a row
     */
    record SendQueue(long bytes, int timeouts) {
        /** Columns of the table, counted from 0 after the two addresses. */
        private static final int QUEUES = 1;

        private static final int TIMEOUTS = 3;
        private static final int HEX = 16;
        private static final HexFormat DIGITS = HexFormat.of().withUpperCase();

        /** Prefix of an IPv4-mapped address (RFC 4291, 2.5.5.2), which Java's sockets have for IPv4. */
        private static final String IPV4_MAPPED = "0000000000000000FFFF0000";

        /** The first retransmission timeout of Linux is at least this long. Each further one is twice as long. */
        private static final long FIRST_TIMEOUT_NANOS = 200_000_000;

        /** Timeouts stop growing at two minutes. */
        private static final int MAX_DOUBLINGS = 9;

        /** The other side has acknowledged nothing for at least this time. */
        long leastStuckNanos() {
            return FIRST_TIMEOUT_NANOS * ((1L << Math.min(timeouts, MAX_DOUBLINGS)) - 1);
        }

        /**
         * The queues of those suspects that the table has. It has a line for every connection of the host, so strangers
         * decide how long it is: no line is kept, and reading ends with the last suspect.
         *
         * @param lines of {@code /proc/net/tcp} or {@code /proc/net/tcp6}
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
                // "number: local remote columns"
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

        /** An address as little-endian kernels print it: the bytes of each 32 bits in reverse order. */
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

    /** Messages for the operator about these connections, one for each remote address and only once. */
    List<ClusterProblem> check(List<Suspect> suspects) {
        List<ClusterProblem> messages = new ArrayList<>();
        List<Suspect> unreported = suspects.stream()
                .filter(suspect -> !reported.contains(suspect.remote().getAddress()))
                .toList();
        if (unreported.isEmpty()) {
            // Reading the table takes long on a host with many connections.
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
                // Not Linux, or no IPv6.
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
