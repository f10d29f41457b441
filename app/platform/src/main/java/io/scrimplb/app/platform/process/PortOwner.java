package io.scrimplb.app.platform.process;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Finds the program that listens on a port. Reads Linux's {@code /proc} (proc(5)). Stateless. */
public final class PortOwner {
    private static final Path PROC = Path.of("/proc");

    private PortOwner() {}

    /**
     * Describes the program that listens on a port, such as {@code nginx (process 1234)}.
     *
     * @return empty if no program is listening or this user is not allowed to see it
     */
    public static Optional<String> of(int port, boolean udp) {
        return find(udp ? SocketTable.udpListeners(port) : SocketTable.tcpListeners(port), "");
    }

    /** Describes a process other than this one that holds one of the sockets. */
    public static Optional<String> otherProgram(List<SocketTable.Entry> listeners) {
        return find(listeners, target(PROC.resolve("self")));
    }

    private static Optional<String> find(List<SocketTable.Entry> listeners, String skippedPid) {
        Set<String> sockets = listeners.stream()
                .map(socket -> "socket:[" + socket.inode() + "]")
                .collect(Collectors.toSet());
        if (sockets.isEmpty()) {
            return Optional.empty();
        }
        try (DirectoryStream<Path> processes = Files.newDirectoryStream(PROC, "[0-9]*")) {
            for (Path process : processes) {
                if (!process.getFileName().toString().equals(skippedPid) && hasOne(process, sockets)) {
                    return Optional.of(name(process) + " (process " + process.getFileName() + ")");
                }
            }
        } catch (IOException e) {
            return Optional.empty();
        }
        return Optional.empty();
    }

    /** Returns whether a socket belongs to this process. */
    public static boolean isOwn(SocketTable.Entry socket) {
        return hasOne(PROC.resolve("self"), Set.of("socket:[" + socket.inode() + "]"));
    }

    private static boolean hasOne(Path process, Set<String> sockets) {
        try (DirectoryStream<Path> files = Files.newDirectoryStream(process.resolve("fd"))) {
            for (Path file : files) {
                if (sockets.contains(target(file))) {
                    return true;
                }
            }
        } catch (IOException e) {
            // The process belongs to another user or has exited.
            return false;
        }
        return false;
    }

    private static String target(Path file) {
        try {
            return Files.readSymbolicLink(file).toString();
        } catch (IOException e) {
            return "";
        }
    }

    private static String name(Path process) {
        try {
            return Files.readString(process.resolve("comm")).strip();
        } catch (IOException e) {
            return "a program";
        }
    }
}
