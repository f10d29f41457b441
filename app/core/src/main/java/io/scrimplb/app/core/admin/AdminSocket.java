package io.scrimplb.app.core.admin;

import io.scrimplb.app.core.process.state.StateDirectory;
import io.scrimplb.membership.Role;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * The directory with the Unix socket at which commands reach a process, such as {@code admin-lb} or {@code admin-backend-2} in the state
 * directory. Only the user of the process and root can enter it. The process holds a lock on it, so a socket without a lock is left from a
 * crash.
 */
public final class AdminSocket implements AutoCloseable {

    /**
     * The response header that carries the URL-encoded path of the Unix socket when a change without a token is
     * refused.
     */
    public static final String HEADER = "Scrimp-Socket";

    /** Processes of one role that may share a state directory. */
    private static final int MAX_PROCESSES = 101;

    /** The kernel has 104 or 108 bytes for a path, with a zero at the end. */
    private static final int MAX_PATH_BYTES = 100;

    private static final String SOCKET = "socket";
    private static final String ADDRESS = "address";
    private static final String FILE = "config-file";
    private static final String TOKEN = "token";

    private final StateDirectory directory;

    private AdminSocket(StateDirectory directory) {
        this.directory = directory;
    }

    /**
     * Takes the first directory that no other process has, and removes an old socket from it.
     *
     * @throws IOException if the state directory cannot be written
     */
    public static AdminSocket claim(Path state, Role role) throws IOException {
        IOException first = null;
        for (int number = 1; number <= MAX_PROCESSES; number++) {
            StateDirectory directory = directory(state, role, number).forThisProcessAlone();
            try {
                if (Files.exists(directory.path(), LinkOption.NOFOLLOW_LINKS)) {
                    checkOwn(directory.path());
                }
                directory.hold();
                // Somebody else may have made it meanwhile.
                checkOwn(directory.path());
                directory.delete(SOCKET);
                return new AdminSocket(directory);
            } catch (IOException e) {
                directory.close();
                first = first == null ? e : first;
            }
        }
        throw Objects.requireNonNull(first);
    }

    private static void checkOwn(Path directory) throws IOException {
        if (!Files.getOwner(directory, LinkOption.NOFOLLOW_LINKS).equals(ownUser())) {
            throw new FileSystemException(directory.toString(), null, "belongs to another user");
        }
    }

    /** The sockets of a role that this user can see. Their processes may have crashed. */
    public static List<AdminSocket> in(Path state, Role role) {
        return IntStream.rangeClosed(1, MAX_PROCESSES)
                .mapToObj(number -> new AdminSocket(directory(state, role, number)))
                .filter(socket -> Files.exists(socket.path()))
                .toList();
    }

    /**
     * Returns the admin socket at a path, or empty if the path is not absolute or does not end with the name of an
     * admin socket.
     */
    public static Optional<AdminSocket> at(Path socket) {
        return Optional.ofNullable(socket.getParent())
                .filter(directory -> socket.isAbsolute() && socket.endsWith(SOCKET))
                .map(directory -> new AdminSocket(new StateDirectory(directory)));
    }

    private static StateDirectory directory(Path state, Role role, int number) {
        String name = role == Role.LOAD_BALANCER ? "admin-lb" : "admin-backend";
        return new StateDirectory(state.toAbsolutePath()).below(number == 1 ? name : name + "-" + number);
    }

    /** The user of this process. In a container it may have no name. */
    public static UserPrincipal ownUser() throws IOException {
        Path process = Path.of("/proc/self");
        return Files.exists(process)
                ? Files.getOwner(process)
                : FileSystems.getDefault()
                        .getUserPrincipalLookupService()
                        .lookupPrincipalByName(System.getProperty("user.name"));
    }

    public Path path() {
        return directory.path().resolve(SOCKET);
    }

    /**
     * Writes down by what a command can tell this process from others.
     *
     * @param address the admin address, or {@code off}
     * @param file the configuration file
     */
    public void describe(String address, Optional<Path> file) throws IOException {
        // Without a sync: after a power failure the process is gone too.
        Files.writeString(directory.path().resolve(ADDRESS), address);
        Files.writeString(
                directory.path().resolve(FILE), file.map(AdminSocket::name).orElse(""));
    }

    /** Whether the process has this admin address. */
    public boolean hasAddress(String address) {
        return read(ADDRESS).equals(address);
    }

    /** Whether the process was started with this configuration file. */
    public boolean hasFile(Path file) {
        return read(FILE).equals(name(file));
    }

    /** Whether the process was started with a configuration file. */
    public boolean hasFile() {
        return !read(FILE).isEmpty();
    }

    /** Its admin address and its file, for a person. */
    public String description() {
        return "admin-address " + read(ADDRESS) + (hasFile() ? " and " + read(FILE) : "");
    }

    /** The directory is resolved but not the file, which may be a link that a deployment changes. */
    private static String name(Path file) {
        Path absolute = file.toAbsolutePath().normalize();
        try {
            Path parent = absolute.getParent();
            return (parent == null ? absolute : parent.toRealPath().resolve(absolute.getFileName())).toString();
        } catch (IOException e) {
            return absolute.toString();
        }
    }

    private String read(String name) {
        try {
            return directory.read(name).orElse("");
        } catch (IOException e) {
            return "";
        }
    }

    /** The admin token that is kept here. Saves a new one if there is none. */
    public String token(Supplier<String> fresh) throws IOException {
        String token = directory.read(TOKEN).orElse("").strip();
        if (token.isEmpty()) {
            token = fresh.get();
            directory.write(TOKEN, token + "\n");
        }
        return token;
    }

    public Path tokenFile() {
        return directory.path().resolve(TOKEN);
    }

    /** Binds or connects a socket. */
    @FunctionalInterface
    public interface Use {
        void at(Path socket) throws IOException;
    }

    /** Gives a path of the socket that the kernel accepts. If the real one is too long, it leads through a temporary link. */
    public static void withShortPath(Path socket, Use use) throws IOException {
        Path parent = socket.getParent();
        if (parent == null || socket.toString().getBytes(StandardCharsets.UTF_8).length <= MAX_PATH_BYTES) {
            use.at(socket);
            return;
        }
        Path temporary = Files.createTempDirectory("scrimp");
        Path link = temporary.resolve("d");
        try {
            use.at(Files.createSymbolicLink(link, parent).resolve(socket.getFileName()));
        } finally {
            Files.deleteIfExists(link);
            Files.delete(temporary);
        }
    }

    /** Removes the socket, and frees the directory for the next process. */
    @Override
    public void close() {
        // If this fails, the next process removes it.
        var unused = path().toFile().delete();
        directory.close();
    }
}
