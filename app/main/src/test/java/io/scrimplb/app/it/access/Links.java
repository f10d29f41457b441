package io.scrimplb.app.it.access;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

/**
 * The links between member processes on loopback, which can be cut without root. Each member advertises the port of a
 * relay, and {@code /proc} tells the relay which process is connecting. Thread-safe.
 */
final class Links implements AutoCloseable {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
    private static final int INODE_COLUMN = 9;

    private final Map<String, Long> processes = new ConcurrentHashMap<>();
    private final List<ServerSocket> relays = new CopyOnWriteArrayList<>();
    private final Map<Socket, Set<String>> connections = new HashMap<>();

    private final Set<Set<String>> cut = new HashSet<>();

    /** The members whose next connection gets through even if its link is cut. */
    private final Set<String> spared = new HashSet<>();

    /** Opens a relay to a member's cluster port, and returns the port to advertise. */
    int relayTo(String member, int port) throws IOException {
        ServerSocket relay = new ServerSocket(0, 50, LOOPBACK);
        relays.add(relay);
        run(() -> {
            while (true) {
                Socket client = relay.accept();
                run(() -> forward(client, member, port));
            }
        });
        return relay.getLocalPort();
    }

    void setProcess(String member, long pid) {
        processes.put(member, pid);
    }

    /** Closes the connections between two members, and refuses new ones. */
    synchronized void cut(String first, String second) throws IOException {
        Set<String> link = Set.of(first, second);
        cut.add(link);
        for (Map.Entry<Socket, Set<String>> connection : connections.entrySet()) {
            if (connection.getValue().equals(link)) {
                connection.getKey().close();
            }
        }
    }

    synchronized void spareNextConnectionOf(String member) {
        spared.add(member);
    }

    synchronized boolean isCut(String first, String second) {
        return cut.contains(Set.of(first, second));
    }

    synchronized boolean isAnyCut() {
        return !cut.isEmpty();
    }

    synchronized void repair() {
        cut.clear();
    }

    private synchronized boolean admit(Socket client, String source, String target) {
        Set<String> link = Set.copyOf(List.of(source, target));
        connections.keySet().removeIf(Socket::isClosed);
        connections.put(client, link);
        return spared.remove(source) || !cut.contains(link);
    }

    private void forward(Socket client, String member, int port) throws IOException {
        try (client) {
            Optional<String> source = ownerOf(client.getPort());
            if (source.isPresent() && admit(client, source.get(), member)) {
                try (Socket server = new Socket(LOOPBACK, port)) {
                    run(() -> copy(server, client));
                    copy(client, server);
                }
            }
        }
    }

    private static void copy(Socket from, Socket to) throws IOException {
        try (to) {
            to.setTcpNoDelay(true);
            from.getInputStream().transferTo(to.getOutputStream());
        }
    }

    /** Returns the member that has a socket with this local port. */
    private Optional<String> ownerOf(int port) throws IOException {
        for (Path table : List.of(Path.of("/proc/net/tcp"), Path.of("/proc/net/tcp6"))) {
            for (String line : Files.exists(table) ? Files.readAllLines(table) : List.<String>of()) {
                if (line.contains(":%04X ".formatted(port))) {
                    String[] columns = line.strip().split("\\s+");
                    for (Map.Entry<String, Long> process : processes.entrySet()) {
                        if (columns[1].endsWith(":%04X".formatted(port))
                                && has(process.getValue(), "socket:[" + columns[INODE_COLUMN] + "]")) {
                            return Optional.of(process.getKey());
                        }
                    }
                }
            }
        }
        return Optional.empty();
    }

    private static boolean has(long pid, String socket) {
        try (Stream<Path> descriptors = Files.list(Path.of("/proc/" + pid + "/fd"))) {
            return descriptors.anyMatch(descriptor -> targetOf(descriptor).equals(socket));
        } catch (IOException ended) {
            return false;
        }
    }

    private static String targetOf(Path descriptor) {
        try {
            return Files.readSymbolicLink(descriptor).toString();
        } catch (IOException closed) {
            return "";
        }
    }

    private interface Task {
        void run() throws IOException;
    }

    private static void run(Task task) {
        Thread thread = new Thread(
                () -> {
                    try {
                        task.run();
                    } catch (IOException closed) {
                        // The members notice it themselves.
                    }
                },
                "link");
        thread.setDaemon(true);
        thread.start();
    }

    @Override
    public void close() throws IOException {
        for (ServerSocket relay : relays) {
            relay.close();
        }
    }
}
